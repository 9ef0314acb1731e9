<%-- SPDX-License-Identifier: Apache-2.0 --%>
@import static io.taffrail.console.pages.ConsoleFormat.*
@import io.taffrail.client.admin.DirectoryDescription
@param DirectoryDescription disk
!{long used = disk.totalBytes() - disk.freeBytes();}
<span class="disk"><meter aria-label="Disk use" value="${(double) used / disk.totalBytes()}" low="0.8" high="0.9" optimum="0"></meter>${bytes((double) used)} of ${bytes((double) disk.totalBytes())}</span>

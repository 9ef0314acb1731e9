<%-- SPDX-License-Identifier: Apache-2.0 --%>
@import static io.taffrail.console.pages.ConsoleFormat.*
@import io.taffrail.model.access.Quota
@param Quota quota
<td class="num">${quota.bytesIn() == 0 ? "no limit" : byteRate((double) quota.bytesIn())}</td>
<td class="num">${quota.bytesOut() == 0 ? "no limit" : byteRate((double) quota.bytesOut())}</td>
<td class="num">${quota.requests() == 0 ? "no limit" : count(quota.requests()) + "/s"}</td>

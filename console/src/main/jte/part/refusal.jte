<%-- SPDX-License-Identifier: Apache-2.0 --%>
@import static io.taffrail.console.pages.ConsoleFormat.*
@import io.taffrail.console.web.ConsoleRequestException
@param ConsoleRequestException refusal
<p class="note bad">${name(refusal.getMessage())}</p>

<%-- SPDX-License-Identifier: Apache-2.0 --%>
@import static io.taffrail.console.pages.ConsoleFormat.*
@import io.taffrail.console.records.PayloadText
@param String label
@param PayloadText payload
!{boolean misfit = payload.kind() == PayloadText.Kind.MISFIT;}
<h3>${label} <small>${payload.kind() == PayloadText.Kind.NONE ? "none" : (misfit ? "hex" : payload.label()) + ", " + bytes(payload.size())}${payload.complete() ? "" : ". This is the beginning; a download has all of it"}</small></h3>
@if(misfit)<p class="note warn">${sentence(payload.label())}</p>@endif
<%-- Browsers drop the first line break in a pre. --%>
@if(!payload.text().isEmpty())<pre class="${word(payload.kind())}">
${payload.text()}</pre>@endif

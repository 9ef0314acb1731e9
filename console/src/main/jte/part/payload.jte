<%-- SPDX-License-Identifier: Apache-2.0 --%>
@import static io.taffrail.console.pages.Format.*
@import io.taffrail.console.records.Payload
@param String label
@param Payload payload
<h3>${label} <small>${payload.kind() == Payload.Kind.NONE ? "none" : (payload.kind() == Payload.Kind.JSON ? "JSON" : word(payload.kind())) + ", " + bytes(payload.size())}${payload.complete() ? "" : ". This is the beginning; a download has all of it"}</small></h3>
<%-- Browsers drop the first line break in a pre. --%>
@if(payload.size() > 0)<pre class="${word(payload.kind())}">
${payload.text()}</pre>@endif

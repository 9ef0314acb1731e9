<%-- SPDX-License-Identifier: Apache-2.0 --%>
@import static io.taffrail.console.pages.Format.*
@import io.taffrail.console.records.Payload
@param Payload payload
@if(payload.kind() == Payload.Kind.NONE)<span class="muted">none</span>@else<code class="${word(payload.kind())}">${payload.text()}${payload.complete() ? "" : "…"}</code>@endif

<%-- SPDX-License-Identifier: Apache-2.0 --%>
@import static io.taffrail.console.pages.ConsoleFormat.*
@import io.taffrail.console.records.PayloadText
@param PayloadText payload
@if(payload.kind() == PayloadText.Kind.NONE)<span class="muted">none</span>@else@if(payload.kind() == PayloadText.Kind.MISFIT)<span class="badge warn" title="${sentence(payload.label())}">does not fit</span> @endif<code class="${word(payload.kind())}">${payload.text()}${payload.complete() ? "" : "…"}</code>@endif

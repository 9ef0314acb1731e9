<%-- SPDX-License-Identifier: Apache-2.0 --%>
@import static io.taffrail.console.pages.Format.*
@import io.taffrail.console.pages.Frame
@import io.taffrail.console.pages.Paged
@import io.taffrail.console.web.Parameters
@param Frame frame
@param Parameters query
@param Paged<?> paged
@param String id = "pager"
<div id="${id}" class="pager" hx-swap-oob="true">
  @if(paged.items().size() < paged.total())
    <span>${count(paged.first() + 1L)}–${count((long) paged.first() + paged.items().size())} of ${count(paged.total())}</span>
    @if(paged.number() > 1)<a class="button" href="${query.with("page", paged.number() - 1).at(frame.path())}">Previous</a>@endif
    @if(paged.hasNext())<a class="button" href="${query.with("page", paged.number() + 1).at(frame.path())}">Next</a>@endif
  @endif
</div>

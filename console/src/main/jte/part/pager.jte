<%-- SPDX-License-Identifier: Apache-2.0 --%>
@import static io.taffrail.console.pages.ConsoleFormat.*
@import io.taffrail.console.pages.ConsolePageFrame
@import io.taffrail.console.pages.ConsoleListPage
@import io.taffrail.console.web.HttpParameters
@param ConsolePageFrame frame
@param HttpParameters query
@param ConsoleListPage<?> paged
@param String id = "pager"
<div id="${id}" class="pager" hx-swap-oob="true">
  @if(paged.items().size() < paged.total())
    <span>${count(paged.first() + 1L)}–${count((long) paged.first() + paged.items().size())} of ${count(paged.total())}</span>
    @if(paged.number() > 1)<a class="button" href="${query.with("page", paged.number() - 1).at(frame.path())}">Previous</a>@endif
    @if(paged.hasNext())<a class="button" href="${query.with("page", paged.number() + 1).at(frame.path())}">Next</a>@endif
  @endif
</div>

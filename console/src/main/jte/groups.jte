<%-- SPDX-License-Identifier: Apache-2.0 --%>
@import io.taffrail.client.admin.GroupLag
@import io.taffrail.console.live.LagTrends
@import io.taffrail.console.pages.ConsolePageFrame
@import io.taffrail.console.pages.ConsoleListPage
@import io.taffrail.console.web.HttpParameters
@import java.util.Optional
@param ConsolePageFrame frame
@param HttpParameters query
@param ConsoleListPage<GroupLag> groups
@param LagTrends trends
!{String empty = query.has("q") ? "No group has this text in its name." : "There are no groups yet, or none that you may see.";}
@template.part.layout(frame = frame, title = "Groups", content = @`
  <div class="title"><h1>Groups</h1><div class="actions">@template.part.search(query = query, label = "Search groups")<a class="button" href="./groups/transactions">Transactions</a></div></div>
  @template.part.groupTable(frame = frame, query = query, groups = groups, trends = Optional.of(trends), empty = empty)
`)

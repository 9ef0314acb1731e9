<%-- SPDX-License-Identifier: Apache-2.0 --%>
@import static io.taffrail.console.pages.ConsoleFormat.*
@import io.taffrail.client.admin.GroupKind
@import io.taffrail.client.admin.GroupLag
@import io.taffrail.console.live.LagTrends
@import io.taffrail.console.pages.ConsolePageFrame
@import io.taffrail.console.pages.ConsoleListPage
@import io.taffrail.console.web.HttpParameters
@import java.util.Optional
@param ConsolePageFrame frame
@param HttpParameters query
@param ConsoleListPage<GroupLag> groups
@param Optional<LagTrends> trends
@param String empty
<section class="card">
  <div class="scroll"><table id="groups" hx-swap-oob="true">
    <thead><tr>
      @template.part.sortable(frame = frame, query = query, column = "name", label = "Group")
      <th>State</th>
      @template.part.sortable(frame = frame, query = query, column = "members", label = "Members")
      <th class="num">Partitions</th>
      @template.part.sortable(frame = frame, query = query, column = "lag", label = "Lag in offsets")
      @template.part.sortable(frame = frame, query = query, column = "time", label = "Lag in time")
      @if(trends.isPresent())<th class="num">Trend</th>@endif
    </tr></thead>
    <tbody>
    @for(GroupLag lag : groups.items())
      !{String id = lag.group().groupId(); boolean known = lag.unknownPartitionCount() < lag.partitionCount(); String sign = lag.unknownPartitionCount() > 0 ? "≥ " : "";}
      <tr>
        <th scope="row"><a href="${link("/group", "group", id)}">${name(id)}</a></th>
        <td>@template.part.groupState(state = lag.group().state())@if(lag.group().kind() == GroupKind.LEASED) <span class="badge" title="Leased to ${name(lag.group().leaseHolder())}">leased</span>@endif</td>
        <td class="num">${count(lag.group().memberCount())}</td>
        <td class="num">${count(lag.partitionCount())}</td>
        <td class="num">${known ? sign + count(lag.lagRecords()) : UNKNOWN}</td>
        <td class="num">${known ? sign + duration(lag.lagTime()) : UNKNOWN}</td>
        @if(trends.isPresent())<td class="num">@template.part.trend(growth = trends.get().growth(id))</td>@endif
      </tr>
    @else
      <tr><td class="empty" colspan="7">${empty}</td></tr>
    @endfor
    </tbody>
  </table></div>
  @template.part.pager(frame = frame, query = query, paged = groups)
</section>

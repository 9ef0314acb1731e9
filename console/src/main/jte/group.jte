<%-- SPDX-License-Identifier: Apache-2.0 --%>
@import static io.taffrail.console.pages.ConsoleFormat.*
@import io.taffrail.model.access.Operation
@import io.taffrail.client.PartitionRef
@import io.taffrail.client.admin.GroupDescription
@import io.taffrail.client.admin.GroupMember
@import io.taffrail.client.admin.GroupProgress
@import io.taffrail.client.admin.OpenTransaction
@import io.taffrail.console.live.LagTrends
@import io.taffrail.console.pages.ConsolePageFrame
@import io.taffrail.console.pages.GroupPageSummary
@import io.taffrail.console.pages.ConsoleListPage
@import io.taffrail.console.web.HttpParameters
@import java.util.List
@param ConsolePageFrame frame
@param HttpParameters query
@param GroupPageSummary view
@param ConsoleListPage<GroupProgress> partitions
@param LagTrends trends
@param List<String> expired = List.of()
@param List<OpenTransaction> blockers = List.of()
!{GroupDescription group = view.described(); String id = group.group().groupId();}
@template.part.layout(frame = frame, title = name(id), charts = true, content = @`
  <div class="title">
    <h1><a class="up" href="./groups">Groups</a>${name(id)}</h1>
    <div class="actions">
      <a class="button" href="${link("/groups/transactions", "group", id)}">Transactions</a>
      @if(frame.mayOnGroup(Operation.ALTER, id))<button class="primary" data-open="reset">Reset</button>@endif
      @if(frame.mayOnGroup(Operation.DELETE, id))<button data-open="delete">Delete</button>@endif
    </div>
  </div>
  <div id="figures" hx-swap-oob="true">
    @if(!group.missingTopics().isEmpty())<p class="note warn">Members wait for topics that do not exist: ${name(String.join(", ", group.missingTopics()))}</p>@endif
    @template.part.blockers(blockers = blockers)
    @for(String loss : expired.subList(0, Math.min(expired.size(), 3)))<p class="note warn">Records expired: ${loss}.</p>@endfor
  @if(expired.size() > 3)<p class="note warn">Records also expired in ${count(expired.size() - 3, "other partition")}.</p>@endif
  @if(view.isLeased())<p class="note">Leased to ${name(group.group().leaseHolder())}${group.group().leaseProtocol().isEmpty() ? "" : " (protocol " + name(group.group().leaseProtocol()) + ")"}, which keeps the members. Stop them before you reset or delete the group.</p>@endif
    <dl class="stats">
      <div><dt>State</dt><dd>@template.part.groupState(state = group.group().state())</dd></div>
      @template.part.stat(label = "Members", value = count(group.group().memberCount()))
      @template.part.stat(label = "Lag in offsets", value = view.lagRecords())
      @template.part.stat(label = "Lag in time", value = view.lagTime())
      <div><dt>Trend</dt><dd>@template.part.trend(growth = trends.growth(id))</dd></div>
    </dl>
  </div>
  @template.part.chart(id = "lag-points", title = "Lag in offsets", series = "Lag", unit = "", points = trends.chart(id))
  <section class="card">
    <h2>Members</h2>
    <div class="scroll"><table id="members" hx-swap-oob="true">
      <thead><tr><th>Member</th><th>State</th><th>Client</th><th>Address</th><th>Partitions</th></tr></thead>
      <tbody>
      @for(GroupMember member : group.members())
        <tr>
          <th scope="row">${name(member.memberId())}</th>
          <td><span class="badge ${member.connected() ? "good" : "warn"}">${member.connected() ? "connected" : "away"}</span></td>
          <td>${name(member.clientId())}</td><td>${name(member.address())}</td><td class="wrap">${view.partitionsOf(member)}</td>
        </tr>
      @else
        <tr><td class="empty" colspan="5">${view.isLeased() ? "No members are known. The holder of the lease reports them." : "The group has no members, so nothing reads for it. Its positions are kept."}</td></tr>
      @endfor
      </tbody>
    </table></div>
  </section>
  <section class="card">
    <h2>Partitions</h2>
    <div class="scroll"><table id="partitions" hx-swap-oob="true">
      <thead><tr>
        <th>Topic</th><th class="num">Partition</th><th class="num">Next offset</th><th class="num">Lag in offsets</th><th class="num">Lag in time</th>
        <th>Last commit (UTC)</th><th>Member</th>
      </tr></thead>
      <tbody>
      @for(GroupProgress progress : partitions.items())
        !{PartitionRef at = progress.partition();}
        <tr>
          <th scope="row"><a href="${link("/records", "topic", at.topic())}">${at.topic()}</a></th>
          <td class="num">${at.partition()}</td>
          <td class="num">@if(progress.hasOffset())<a href="${link("/records", "topic", at.topic(), "partition", at.partition(), "from", "offset", "offset", progress.offset())}">${count(progress.offset())}</a>@else${UNKNOWN}@endif</td>
          <td class="num">${count(progress.lagRecords())}</td>
          <td class="num">${progress.lagTime().map(known -> duration(known)).orElse(UNKNOWN)}</td>
          <td>${progress.commitTime().map(known -> time(known)).orElse(UNKNOWN)}</td>
          <td>${progress.memberId().isEmpty() ? UNKNOWN : name(progress.memberId())}</td>
        </tr>
      @else
        <tr><td class="empty" colspan="7">The group has no position in a topic that you may see.</td></tr>
      @endfor
      </tbody>
    </table></div>
    @template.part.pager(frame = frame, query = query, paged = partitions)
  </section>
  @if(!frame.readOnly())
    @template.part.dialog(frame = frame, id = "reset", title = "Reset the group", action = link("/group/reset", "group", id), submit = "Preview", content = @`
      <p class="muted">Running members continue at the new positions.</p>
      <div class="row">
        <label>Topic<select name="topic"><option value="">all</option>@for(String topic : view.topics())<option>${topic}</option>@endfor</select></label>
        <label>Partition<input name="partition" type="number" min="0" placeholder="all"></label>
      </div>
      <div class="row">
        <label>Move to<select name="to" data-switch>
          <option value="oldest">the oldest record</option><option value="newest">the end</option><option value="time">a time, but not forward</option><option value="offset">an offset</option>
        </select></label>
        <label data-when="time">Time in UTC<input name="time" type="datetime-local" step="1" required></label>
        <label data-when="offset">Offset<input name="offset" type="number" min="0" required></label>
      </div>
    `)
    @template.part.dialog(frame = frame, id = "delete", title = "Delete the group", action = link("/group/delete", "group", id), submit = "Delete group", danger = true, content = @`
      <p class="muted">Its positions are deleted for good. Stop its members first.</p>
      @template.part.confirm(text = id)
    `)
  @endif
`)

<%-- SPDX-License-Identifier: Apache-2.0 --%>
@import static io.taffrail.console.pages.ConsoleFormat.*
@import io.taffrail.model.access.Operation
@import io.taffrail.client.admin.OpenTransaction
@import io.taffrail.client.admin.TransactionListing
@import io.taffrail.client.admin.WriterDescription
@import io.taffrail.client.admin.WriterListing
@import io.taffrail.console.pages.ConsolePageFrame
@import io.taffrail.console.pages.ConsoleListPage
@import io.taffrail.console.web.HttpParameters
@import io.taffrail.model.batch.WriterIds
@import java.util.Optional
@param ConsolePageFrame frame
@param HttpParameters query
@param String group
@param TransactionListing listing
@param ConsoleListPage<OpenTransaction> transactions
@param Optional<WriterListing> writers
!{String title = group.isEmpty() ? "Transactions" : "Transactions of " + name(group);}
@template.part.layout(frame = frame, title = title, content = @`
  <div class="title"><h1><a class="up" href="./groups">Groups</a>${title}</h1></div>
  <div id="gaps" hx-swap-oob="true">
    @for(int brokerId : listing.unreachableBrokerIds())<p class="note warn">Broker ${brokerId} does not answer, so its partitions are missing.</p>@endfor
    @if(listing.truncated())<p class="note warn">There are more transactions. Each broker lists only its oldest.</p>@endif
    @if(writers.isPresent() && writers.get().truncated())<p class="note warn">The group has more writers than are listed.</p>@endif
  </div>
  @if(query.has("abort") && !frame.readOnly())
    <form class="card" hx-post="${link("/groups/transactions/abort", "group", group, "writer", query.raw("abort"))}" hx-target="find .outcome" hx-sync="this:drop">
      <p>Abort the open transaction of the writer <code>${name(query.raw("abort"))}</code>? No reader will get its records, and its program gets an error.</p>
      <div class="actions"><a class="button" href="${link("/groups/transactions", "group", group)}">Keep it</a><button class="danger">Abort transaction</button></div>
      <div class="outcome" role="alert"></div>
    </form>
  @endif
  <section class="card">
    <h2>Open transactions</h2>
    <div class="scroll"><table id="transactions" hx-swap-oob="true">
      <thead><tr>
        <th>Writer</th><th>Group</th><th class="num">Number</th><th>Topic</th><th class="num">Partition</th><th class="num">Readers wait at</th>
        <th class="num">Records</th><th class="num">Age</th>@if(!frame.readOnly())<th>Action</th>@endif
      </tr></thead>
      <tbody>
      @for(OpenTransaction open : transactions.items())
        <tr>
          <th scope="row"><code>${WriterIds.format(open.writerId())}</code></th>
          <td>@if(open.groupId().isEmpty())${UNKNOWN}@else<a href="${link("/groups/transactions", "group", open.groupId())}">${name(open.groupId())}</a>@endif</td>
          <td class="num">${open.number() == Integer.MAX_VALUE ? UNKNOWN : count(open.number())}</td>
          <td><a href="${link("/records", "topic", open.partition().topic())}">${open.partition().topic()}</a></td>
          <td class="num">${open.partition().partition()}</td>
          <td class="num">${count(open.firstOffset())}</td>
          <td class="num">${count(open.recordCount())}</td>
          <td class="num">${duration(open.age())}</td>
          @if(!frame.readOnly())<td>@if(!open.groupId().isEmpty() && frame.mayOnGroup(Operation.ALTER, open.groupId()))<a href="${link("/groups/transactions", "group", open.groupId(), "abort", WriterIds.format(open.writerId()))}">Abort</a>@endif</td>@endif
        </tr>
      @else
        <tr><td class="empty" colspan="9">No transaction is open${group.isEmpty() ? ", or none that you may see" : " among the writers of this group"}.</td></tr>
      @endfor
      </tbody>
    </table></div>
    @template.part.pager(frame = frame, query = query, paged = transactions)
  </section>
  @if(writers.isPresent())
    <section class="card">
      <h2>Writers</h2>
      <div class="scroll"><table id="writers" hx-swap-oob="true">
        <thead><tr>
          <th>Writer</th><th>State</th><th>Name</th><th>Member</th><th class="num">Committed</th><th class="num">Timeout</th><th>Last used (UTC)</th>
        </tr></thead>
        <tbody>
        @for(WriterDescription writer : writers.get().writers())
          <tr>
            <th scope="row"><code>${WriterIds.format(writer.writerId())}</code></th>
            <td>@if(writer.closedCause().isEmpty())<span class="badge good">open</span>@else<span class="badge">closed</span> ${name(writer.closedCause().get())}@endif</td>
            <td>${writer.name().isEmpty() ? UNKNOWN : name(writer.name())}</td>
            <td>${writer.memberId().isEmpty() ? UNKNOWN : name(writer.memberId())}</td>
            <td class="num">${count(writer.committedCount())}</td>
            <td class="num">${exactly(writer.timeout())}</td>
            <td>${time(writer.usedTime())}</td>
          </tr>
        @else
          <tr><td class="empty" colspan="7">The group has had no writer in the last hour.</td></tr>
        @endfor
        </tbody>
      </table></div>
    </section>
  @endif
`)

<%-- SPDX-License-Identifier: Apache-2.0 --%>
@import static io.taffrail.console.pages.ConsoleFormat.*
@import io.taffrail.client.admin.QueueDescription
@import io.taffrail.console.pages.ConsolePageFrame
@import io.taffrail.console.pages.ConsoleListPage
@import io.taffrail.console.pages.QueueState
@import io.taffrail.console.values.QueueRate
@import io.taffrail.console.web.HttpParameters
@import java.util.OptionalLong
@param ConsolePageFrame frame
@param HttpParameters query
@param ConsoleListPage<QueueDescription> queues
@param String empty
<section class="card">
  <div class="scroll"><table id="queues" hx-swap-oob="true">
    <thead><tr>
      <th>Queue</th><th>Topic</th><th class="num">Workers</th><th class="num">Unread</th><th class="num">Waiting</th><th class="num">Delayed</th>
      <th class="num">Held</th><th class="num">Dead letters</th><th class="num">Expired</th><th class="num">Oldest</th>
    </tr></thead>
    <tbody>
      @for(QueueDescription queue : queues.items())
        <tr>
          <th scope="row"><a href="${link("/queue", "queue", queue.queue())}">${queue.queue()}</a>@if(queue.paused()) <span class="badge">paused</span>@endif@if(queue.ratePerSecond() > 0) <span class="badge">max ${QueueRate.text(queue.ratePerSecond())}</span>@endif@if(!queue.problem().isEmpty()) <span class="badge warn">held up</span>@endif</th>
          <td><a href="${link("/records", "topic", queue.settings().topic())}">${queue.settings().topic()}</a></td>
          <td class="num">@if(QueueState.lacksWorker(queue))<span class="badge warn" title="There are tasks to do, but no worker is connected">no worker</span>@else${count(queue.workers())}@endif</td>
          <td class="num">${count(queue.unread(), queue.unreadExact())}</td><td class="num">${count(queue.waiting())}</td>
          <td class="num">${count(queue.delayed())}</td><td class="num">${count(queue.held())}</td><td class="num">${count(queue.deadLetters(), queue.deadLettersExact())}</td>
          <td class="num">${count(OptionalLong.of(queue.expiredTotal()), false)}</td><td class="num">${queue.oldestAge().map(known -> duration(known)).orElse(UNKNOWN)}</td>
        </tr>
      @else
        <tr><td class="empty" colspan="10">${empty}</td></tr>
      @endfor
    </tbody>
  </table></div>
  @template.part.pager(frame = frame, query = query, paged = queues)
</section>

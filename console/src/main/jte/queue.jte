<%-- SPDX-License-Identifier: Apache-2.0 --%>
@import static io.taffrail.console.pages.ConsoleFormat.*
@import io.taffrail.model.access.Operation
@import io.taffrail.client.admin.OpenTransaction
@import java.util.List
@import io.taffrail.client.admin.QueueDescription
@import io.taffrail.client.admin.QueueSettings
@import io.taffrail.console.pages.ConsolePageFrame
@import io.taffrail.console.pages.ConsoleListPage
@import io.taffrail.console.pages.QueueState
@import io.taffrail.console.values.QueueRate
@import io.taffrail.console.web.HttpParameters
@param ConsolePageFrame frame
@param HttpParameters query
@param QueueDescription queue
@param ConsoleListPage<QueueDescription.Partition> partitions
@param List<OpenTransaction> blockers = List.of()
!{String id = queue.queue(); QueueSettings settings = queue.settings();}
@template.part.layout(frame = frame, title = id, content = @`
  <div class="title">
    <h1><a class="up" href="./queues">Queues</a>${id}</h1>
    <div class="actions">
      <a class="button" href="${link("/queue/jobs", "queue", id)}">Jobs</a>
      @if(frame.mayOnGroup(Operation.ALTER, id))
        <span id="pause-button" hx-swap-oob="true"><button data-open="${queue.paused() ? "resume" : "pause"}">${queue.paused() ? "Resume" : "Pause"}</button></span>
        <button data-open="limit">Limit rate</button>
        <span id="redrive-button" hx-swap-oob="true">@if(queue.deadLetters().orElse(1) > 0)<button class="primary" data-open="redrive">Redrive</button>@endif</span>
      @endif
      @if(frame.mayOnGroup(Operation.DELETE, id))<button data-open="delete">Delete</button>@endif
    </div>
  </div>
  @if(query.has("redriven"))<p class="note good" role="status">The redrive has begun, for up to ${count(query.number("redriven"), "dead letter")}.</p>@endif
  <div id="figures" hx-swap-oob="true">
    @template.part.blockers(blockers = blockers)
    @template.part.queuePause(queue = queue)
    @if(!queue.problem().isEmpty())<p class="note warn">${name(sentence(queue.problem()))}</p>@endif
    @if(QueueState.lacksWorker(queue))<p class="note warn">There are tasks to do, but no worker is connected. Start a worker for this queue, or check why its workers have stopped.</p>@endif
    @if(queue.expiredTotal() > 0)<p class="note warn">Up to ${count(queue.expiredTotal(), "record")} expired: deleted from the topic before a worker had finished.</p>@endif
    @if(queue.deadLettersExpiredTotal() > 0)<p class="note warn">Up to ${count(queue.deadLettersExpiredTotal(), "dead letter")} expired: deleted from the dead topic before a redrive.</p>@endif
    <dl class="stats">
      @template.part.stat(label = "Workers", value = count(queue.workers()))
      @template.part.stat(label = "Unread", value = count(queue.unread(), queue.unreadExact()))
      @template.part.stat(label = "Waiting", value = count(queue.waiting()))
      @template.part.stat(label = "Delayed", value = count(queue.delayed()))
      @template.part.stat(label = "Held", value = count(queue.held()))
      @template.part.stat(label = "Dead letters", value = count(queue.deadLetters(), queue.deadLettersExact()))
      @template.part.stat(label = "Oldest", value = queue.oldestAge().map(known -> duration(known)).orElse(UNKNOWN))
    </dl>
  </div>
  <section class="card">
    <h2>Workers</h2>
    <div class="scroll"><table id="workers" hx-swap-oob="true">
      <thead><tr><th>Worker</th><th class="num">Held</th><th class="num">Slots</th><th class="num">Lost</th></tr></thead>
      <tbody>
        @for(QueueDescription.Worker each : queue.firstWorkers())
          <tr><th scope="row">${name(each.name())}</th><td class="num">${count(each.held())}</td><td class="num">${count(each.maxTasks())}</td><td class="num">${count(each.lost())}</td></tr>
        @else
          <tr><td class="empty" colspan="4">None is connected.</td></tr>
        @endfor
      </tbody>
    </table></div>
  </section>
  <section class="card">
    <h2>Newest dead letters</h2>
    <div id="dead-letters" hx-get="${link("/queue/dead", "queue", id)}" hx-trigger="load, every 5s" hx-select=".content" hx-swap="innerHTML"><p class="muted">Reading…</p></div>
  </section>
  <section class="card">
    <h2>Settings</h2>
    <div class="scroll"><table id="settings" hx-swap-oob="true">
      <thead><tr><th>Order</th><th class="num">Attempts</th><th class="num">Back-off</th><th class="num">Timeout</th><th class="num">Delay</th><th class="num">Open tasks of a partition</th></tr></thead>
      <tbody><tr>
        <td>${settings.ordered() ? "by key" : "none"}</td>
        <td class="num">${settings.maxAttempts() == QueueSettings.UNLIMITED ? "unlimited" : count(settings.maxAttempts())}</td>
        <td class="num">${exactly(settings.backoff())} to ${exactly(settings.maxBackoff())}</td>
        <td class="num">${settings.timeout().isNegative() ? "unlimited" : exactly(settings.timeout())}</td>
        <td class="num">${settings.delay().isZero() ? "none" : exactly(settings.delay())}</td>
        <td class="num">${count(settings.maxOpen())}</td>
      </tr></tbody>
    </table></div>
  </section>
  <section class="card">
    <h2>Partitions</h2>
    <div class="scroll"><table id="partitions" hx-swap-oob="true">
      <thead><tr><th>Topic</th><th class="num">Partition</th><th class="num">Finished below</th><th class="num">Next offset</th><th class="num">End</th><th class="num">Open tasks</th></tr></thead>
      <tbody>
        @for(QueueDescription.Partition each : partitions.items())
          !{String topic = each.partition().topic();}
          <tr>
            <th scope="row"><a href="${link("/records", "topic", topic)}">${topic}</a></th>
            <td class="num">${each.partition().partition()}</td>
            <td class="num"><a href="${link("/records", "topic", topic, "partition", each.partition().partition(), "from", "offset", "offset", each.unfinishedOffset())}">${count(each.unfinishedOffset())}</a></td>
            <td class="num">${count(each.nextOffset())}</td><td class="num">${count(each.endOffset())}</td><td class="num">${count(each.open())}</td>
          </tr>
        @else
          <tr><td class="empty" colspan="6">The queue's topics do not exist.</td></tr>
        @endfor
      </tbody>
    </table></div>
    @template.part.pager(frame = frame, query = query, paged = partitions)
  </section>
  @if(!frame.readOnly())
    @template.part.dialog(frame = frame, id = "pause", title = "Pause the queue", action = link("/queue/pause", "queue", id), submit = "Pause queue", content = @`
      <p class="muted">It delivers no more tasks. Running ones continue, and producers can go on. Jobs wait for as long as the pause lasts.</p>
    `)
    @template.part.dialog(frame = frame, id = "resume", title = "Resume the queue", action = link("/queue/resume", "queue", id), submit = "Resume queue", content = @`
      <p class="muted">It delivers tasks again.</p>
    `)
    @template.part.dialog(frame = frame, id = "limit", title = "Limit the rate", action = link("/queue/limit", "queue", id), submit = "Set limit", content = @`
      <label>Tasks for all workers together<input name="rate" required spellcheck="false" value="${QueueRate.text(queue.ratePerSecond())}"></label>
      <p class="muted">For example 100/s, 5/m or unlimited. Retries count too.</p>
    `)
    @template.part.dialog(frame = frame, id = "redrive", title = "Redrive the dead letters", action = link("/queue/redrive", "queue", id), submit = "Redrive all", content = @`
      <p id="redrive-count" hx-swap-oob="true">Dead letters: ${count(queue.deadLetters(), queue.deadLettersExact())}</p>
      <p class="muted">All present dead letters become tasks again, with new attempts. They lose their place in the order of their keys.</p>
    `)
    @template.part.dialog(frame = frame, id = "delete", title = "Delete the queue", action = link("/queue/delete", "queue", id), submit = "Delete queue", danger = true, content = @`
      <p class="muted">Its unfinished jobs and dead letters are left to retention. Its two topics stay. Stop its workers first.</p>
      @template.part.confirm(text = id)
    `)
  @endif
`)

<%-- SPDX-License-Identifier: Apache-2.0 --%>
@import static io.taffrail.console.pages.ConsoleFormat.*
@import io.taffrail.model.access.Operation
@import io.taffrail.client.admin.QueueDescription
@import io.taffrail.client.admin.TaskDescription
@import io.taffrail.client.admin.TaskName
@import io.taffrail.client.admin.TaskState
@import io.taffrail.console.pages.ConsolePageFrame
@import io.taffrail.console.web.HttpParameters
@param ConsolePageFrame frame
@param HttpParameters query
@param QueueDescription queue
@param TaskDescription job
@param String topicId = ""
!{String id = queue.queue(); TaskState state = job.state(); TaskName place = job.letter().orElse(job.name());}
@template.part.layout(frame = frame, title = job.name().toString(), content = @`
  <div class="title">
    <h1><a class="up" href="${link("/queue/jobs", "queue", id)}">Jobs of ${id}</a>${job.name().toString()}</h1>
    <div id="job-actions" class="actions" hx-swap-oob="true">
      @if(frame.mayOnGroup(Operation.ALTER, id))
        @if(state == TaskState.DELAYED || (state == TaskState.UNREAD && !queue.settings().ordered()))<button class="primary" data-open="retry">Run now</button>@endif
        @if(state.compareTo(TaskState.HELD) <= 0)<button data-open="cancel">Cancel job</button>@endif
        @if(state == TaskState.DEAD)<button class="primary" data-open="redrive">Redrive</button><button data-open="discard">Discard</button>@endif
      @endif
    </div>
  </div>
  <div id="job" hx-swap-oob="true">
    @template.part.queuePause(queue = queue)
    @if(state == TaskState.SKIPPED)<p class="note warn">A reset has moved the queue past this job while it was unfinished.</p>@endif
    @if(state == TaskState.EXPIRED)<p class="note warn">The record was deleted while the job was unfinished.</p>@endif
    @if(state == TaskState.UNKNOWN)<p class="note">The job will not run. The queue has no history of it: it lies before the queue's start, or its record or dead letter was deleted.</p>@endif
    @if(state == TaskState.ABSENT)<p class="note warn">The topic has no record at this place.</p>@endif
    @if(state == TaskState.UNKNOWN_OR_DEAD)<p class="note warn">The job has ended. The queue has too many dead letters to say whether it is one.</p>@endif
    <section class="card">
      <div class="scroll"><table><tbody>
        <tr><th scope="row">State</th><td>@template.part.jobState(state = state)</td></tr>
        @if(!job.keyText().isEmpty())<tr><th scope="row">Key</th><td class="wrap">${name(job.keyText())}</td></tr>@endif
        @if(TaskState.unfinished().contains(state))<tr><th scope="row">Attempts</th><td>${count(job.attempts())}</td></tr>@endif
        @if(job.due().isPresent())<tr><th scope="row">Due (UTC)</th><td>${time(job.due().get())}</td></tr>@endif
        @if(!job.worker().isEmpty())<tr><th scope="row">Worker</th><td>${name(job.worker())}</td></tr>@endif
        @if(!job.lastError().isEmpty())<tr><th scope="row">Last error</th><td class="wrap">${name(job.lastError())}</td></tr>@endif
        @if(state != TaskState.ABSENT)
          <tr>
            <th scope="row">${job.letter().isPresent() ? "Dead letter" : "Record"}</th>
            <td><a href="${link("/records", "topic", place.partition().topic(), "partition", place.partition().partition(), "from", "offset", "offset", place.offset())}">${place.toString()}</a></td>
          </tr>
        @endif
      </tbody></table></div>
    </section>
  </div>
  @if(frame.mayOnGroup(Operation.ALTER, id))
    @template.part.dialog(frame = frame, id = "retry", title = "Run the job now", action = link("/queue/job/change", "queue", id, "job", job.name(), "topic", job.name().partition().topic(), "id", topicId, "action", "retry"), submit = "Run now", content = @`
      <p class="muted">It no longer waits for its time.</p>
    `)
    @template.part.dialog(frame = frame, id = "cancel", title = "Cancel the job", action = link("/queue/job/change", "queue", id, "job", job.name(), "topic", job.name().partition().topic(), "id", topicId, "action", "cancel"), submit = "Cancel job", danger = true, content = @`
      <p class="muted">It gets no further attempt. If a worker holds it, that is told, and may still finish it.</p>
    `)
    @template.part.dialog(frame = frame, id = "redrive", title = "Redrive the job", action = link("/queue/job/change", "queue", id, "job", job.name(), "topic", job.name().partition().topic(), "id", topicId, "action", "redrive"), submit = "Redrive", content = @`
      <p class="muted">It runs at once, with new attempts.</p>
    `)
    @template.part.dialog(frame = frame, id = "discard", title = "Discard the dead letter", action = link("/queue/job/change", "queue", id, "job", job.name(), "topic", job.name().partition().topic(), "id", topicId, "action", "discard"), submit = "Discard", danger = true, content = @`
      <p class="muted">No redrive will run it. Its record stays in the dead-letter topic.</p>
    `)
  @endif
`)

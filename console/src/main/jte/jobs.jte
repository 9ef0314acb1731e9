<%-- SPDX-License-Identifier: Apache-2.0 --%>
@import static io.taffrail.console.pages.ConsoleFormat.*
@import io.taffrail.client.admin.TaskName
@import io.taffrail.client.admin.QueueDescription
@import io.taffrail.client.admin.TaskDescription
@import io.taffrail.client.admin.TaskState
@import io.taffrail.console.pages.ConsolePageFrame
@import io.taffrail.console.web.HttpParameters
@import java.util.List
@param ConsolePageFrame frame
@param HttpParameters query
@param QueueDescription queue
@param String state
@param List<TaskDescription> jobs
@param int page
@param boolean isLastPage
@param boolean hasMore
!{String id = queue.queue(); String key = query.raw("key");}
<%-- A search by key reads the whole topic, so its page does not refresh itself. --%>
@template.part.layout(frame = frame, title = "Jobs of " + id, live = key.isEmpty(), content = @`
  <div class="title"><h1><a class="up" href="${link("/queue", "queue", id)}">${id}</a>Jobs</h1></div>
  <form class="toolbar" action="./queue/job" role="search">
    <input type="hidden" name="queue" value="${id}">
    <label class="grow">Job, in any state<input name="job" required spellcheck="false" autocomplete="off" placeholder="${queue.settings().topic()}/0/42"></label>
    <button>Show</button>
  </form>
  <form class="toolbar" action="./queue/jobs" role="search" aria-label="Search by key">
    <input type="hidden" name="queue" value="${id}">
    <label class="grow">Or its key<input type="search" name="key" value="${key}" required maxlength="200" spellcheck="false" autocomplete="off"></label>
    <button>Find</button>
  </form>
  <div id="pause" hx-swap-oob="true">@template.part.queuePause(queue = queue)</div>
  <nav class="tabs" aria-label="States">
    @template.part.tab(href = link("/queue/jobs", "queue", id), label = "Unfinished", current = state.equals("all"))
    @for(TaskState each : TaskState.unfinished())
      @template.part.tab(href = link("/queue/jobs", "queue", id, "state", word(each)), label = each.name().charAt(0) + word(each).substring(1), current = state.equals(word(each)))
    @endfor
  </nav>
  <section class="card">
    <div class="scroll"><table id="jobs" hx-swap-oob="true">
      <thead><tr><th>Job</th><th>State</th><th class="num">Attempts</th><th>Due (UTC)</th><th>Worker</th><th>Last error</th><th>Record</th></tr></thead>
      <tbody>
        @for(TaskDescription job : jobs)
          <tr>
            <th scope="row"><a href="${link("/queue/job", "queue", id, "job", job.letter().orElse(job.name()))}">${job.name().toString()}</a></th>
            <td>@template.part.jobState(state = job.state())</td>
            <td class="num">${TaskState.unfinished().contains(job.state()) ? count(job.attempts()) : UNKNOWN}</td>
            <td>${job.due().map(due -> time(due)).orElse(UNKNOWN)}</td>
            <td>${job.worker().isEmpty() ? UNKNOWN : name(job.worker())}</td>
            <td class="wrap">${name(job.lastError())}</td>
            !{TaskName place = job.letter().orElse(job.name());}
            <td><a href="${link("/records", "topic", place.partition().topic(), "partition", place.partition().partition(), "from", "offset", "offset", place.offset(), "limit", 1)}">Time and value</a></td>
          </tr>
        @else
          <tr><td class="empty" colspan="7">${page > 1 ? "There are no more jobs." : !key.isEmpty() ? "No job has this key" + (key.equals(key.strip()) ? "." : ", which begins or ends with a space.") : state.equals("all") ? "No job is unfinished, except any that wait behind an open transaction." : "No job is " + state + "."}</td></tr>
        @endfor
        @if(page > 1 || hasMore)
          <tr><td class="empty" colspan="7">
            @if(page > 1)<a class="button" href="${query.with("page", page - 1).at(frame.path())}">Previous</a>@endif
            @if(hasMore && isLastPage)<code>taffrail queue tasks</code> lists more.@elseif(hasMore)<a class="button" href="${query.with("page", page + 1).at(frame.path())}">Next</a>@endif
          </td></tr>
        @endif
      </tbody>
    </table></div>
  </section>
`)

<%-- SPDX-License-Identifier: Apache-2.0 --%>
@import static io.taffrail.console.pages.ConsoleFormat.*
@import io.taffrail.client.admin.TopicDescription
@import io.taffrail.console.pages.ConsolePageFrame
@import io.taffrail.console.records.RecordQuery
@import io.taffrail.console.web.HttpParameters
@import java.util.List
@param ConsolePageFrame frame
@param HttpParameters query
@param TopicDescription topic
@param RecordQuery records
!{boolean tail = records.from() == RecordQuery.From.LIVE;}
@template.part.layout(frame = frame, title = topic.topic(), content = @`
  <script type="module" src="./assets/records.js"></script>
  @template.part.topicHead(frame = frame, topic = topic)
  <form class="toolbar" action="./records" role="search">
    <input type="hidden" name="topic" value="${topic.topic()}">
    <label>Show<select name="from" data-switch>
      @for(RecordQuery.From from : RecordQuery.From.values())<option value="${word(from)}" selected="${from == records.from()}">${from.label()}</option>@endfor
    </select></label>
    <label data-when="offset">Offset<input name="offset" type="number" min="0" required value="${query.text("offset")}"></label>
    <label data-when="time">Time in UTC<input name="time" type="datetime-local" step="1" required value="${query.text("time")}"></label>
    <label>Partition<input name="partition" type="number" min="0" placeholder="all" value="${query.text("partition")}"></label>
    <label class="grow">Containing<input type="search" name="q" maxlength="200" value="${query.raw("q")}" placeholder="any text" aria-keyshortcuts="/" autocomplete="off"></label>
    <label>In<select name="in">
      @for(String part : List.of("all", "key", "value", "headers"))<option value="${part}" selected="${query.text("in").equals(part)}">${part.equals("all") ? "all parts" : part}</option>@endfor
    </select></label>
    @template.part.forms(decoders = records.decoders())
    <button class="primary">Search</button>
  </form>
  @if(!query.raw("q").equals(query.raw("q").strip()))<p class="note">The text that you search for begins or ends with a space.</p>@endif
  @if(records.from() == RecordQuery.From.TIME)<p class="muted">Each partition begins at its first record with this time or a later one, and goes on in the order of appending. Imported records can have any time there.</p>@endif
  <section class="card">
    <div class="title">
      <span id="status" class="muted">Reading…</span>
      <progress id="progress" aria-label="Progress of the search" value="0" hidden="${tail}"></progress>
      <div class="actions">
        @if(tail)
          <button id="pause">Pause</button>
        @else
          <button id="stop">Stop</button>
          <a class="button" href="${query.with("cursor", "").at("/records/download")}" title="All matches, as JSON lines for taffrail produce --format json">Download</a>
        @endif
      </div>
    </div>
    <div id="notes" role="status"></div>
    <div class="record-line head" aria-hidden="true"><span>Time (UTC)</span><span class="num">Partition</span><span class="num">Offset</span><span>Key</span><span>Value</span></div>
    <div id="records" data-events="${query.at("/records/events")}"></div>
    <div id="end" role="status"></div>
  </section>
  <section id="denied" class="card" hidden>
    <h2>You may not read the records of this topic</h2>
    <p class="note warn" role="status"></p>
    <p>
      It has ${count(topic.partitionCount(), "partition")} with ${records(topic)}. You can see its <a href="${link("/topic", "topic", topic.topic())}">partitions and sizes</a>,
      its <a href="${link("/topic/settings", "topic", topic.topic())}">settings</a>, and <a href="./access">your permissions</a>.
    </p>
  </section>
`)

<%-- SPDX-License-Identifier: Apache-2.0 --%>
@import static io.taffrail.console.pages.ConsoleFormat.*
@import io.taffrail.client.ConsumerRecord
@import io.taffrail.client.admin.QueueDescription
@import io.taffrail.console.pages.ConsolePageFrame
@import io.taffrail.console.pages.PageSection
@import io.taffrail.console.records.PayloadText
@import io.taffrail.console.values.PayloadDecoder
@import io.taffrail.console.values.KeyValueDecoders
@import io.taffrail.console.web.HttpParameters
@import io.taffrail.model.batch.RecordHeader
@import java.util.List
@param ConsolePageFrame frame
@param HttpParameters query
@param ConsumerRecord record
@param KeyValueDecoders decoders
@param PageSection<List<QueueDescription>> queues
!{String title = "Partition " + record.partition() + ", offset " + count(record.offset()); int headers = Math.min(100, record.headers().size());}
@template.part.layout(frame = frame, title = title, live = false, content = @`
  <div class="title"><h1><a class="up" href="./topics">Topics</a><a class="up" href="${link("/records", "topic", record.topic())}">${record.topic()}</a>${title}</h1></div>
  <form class="toolbar" action="./record">
    <input type="hidden" name="topic" value="${record.topic()}">
    <input type="hidden" name="partition" value="${record.partition()}">
    <input type="hidden" name="offset" value="${record.offset()}">
    @template.part.forms(decoders = decoders)
    <button>Show</button>
  </form>
  <section class="card"><div class="content">
    <p class="muted">
      Timestamp ${time(record.timestampMs())} UTC · appended ${time(record.appendTimeMs())} UTC ·
      <a href="${query.at("/record")}">Link to this record</a>
      @for(QueueDescription queue : queues.value().orElse(List.of()))
        @if(record.topic().equals(queue.settings().topic()))
          · <a href="${link("/queue/job", "queue", queue.queue(), "job", record.topic() + "/" + record.partition() + "/" + record.offset())}">Job in queue ${name(queue.queue())}</a>
        @endif
      @endfor
    </p>
    @template.part.payload(label = "Key", payload = PayloadText.of(record.key(), decoders.key()))
    @template.part.payload(label = "Value", payload = PayloadText.of(record.value(), decoders.value()))
    @for(RecordHeader header : record.headers().subList(0, headers))
      @template.part.payload(label = "Header " + name(header.key()), payload = PayloadText.of(PayloadText.bytesOf(header), PayloadDecoder.AUTO))
    @endfor
    @if(headers < record.headers().size())<p class="muted">A download has the other ${count(record.headers().size() - headers, "header")}.</p>@endif
  </div></section>
`)

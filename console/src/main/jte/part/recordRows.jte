<%-- SPDX-License-Identifier: Apache-2.0 --%>
@import static io.taffrail.console.pages.ConsoleFormat.*
@import io.taffrail.console.records.RecordRow
@import io.taffrail.console.web.HttpParameters
@import java.util.List
@param HttpParameters query
@param List<RecordRow> rows
@for(RecordRow row : rows)
  <details id="record-${row.partition()}-${row.offset()}" hx-get="${link("/record", "topic", query.raw("topic"), "partition", row.partition(), "offset", row.offset(), "keyForm", query.raw("keyForm"), "valueForm", query.raw("valueForm"))}"
           hx-trigger="toggle once" hx-target="find .body" hx-select=".content" hx-swap="innerHTML">
    <summary class="record-line">
      <span class="muted">${time(row.timestampMs())}</span><span class="num" data-label="partition">${row.partition()}</span><span class="num" data-label="offset">${count(row.offset())}</span>
      <span>@template.part.preview(payload = row.key())</span><span>@template.part.preview(payload = row.value())</span>
    </summary>
    <div class="body"><p class="muted">Reading…</p></div>
  </details>
@endfor

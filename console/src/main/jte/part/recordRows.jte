<%-- SPDX-License-Identifier: Apache-2.0 --%>
@import static io.taffrail.console.pages.Format.*
@import io.taffrail.console.records.RecordRow
@import java.util.List
@param String topic
@param List<RecordRow> rows
@for(RecordRow row : rows)
  <details id="record-${row.partition()}-${row.offset()}" hx-get="${link("/record", "topic", topic, "partition", row.partition(), "offset", row.offset())}"
           hx-trigger="toggle once" hx-target="find .body" hx-select=".content" hx-swap="innerHTML">
    <summary class="record-line">
      <span class="muted">${time(row.timestampMs())}</span><span class="num" data-label="partition">${row.partition()}</span><span class="num" data-label="offset">${count(row.offset())}</span>
      <span>@template.part.preview(payload = row.key())</span><span>@template.part.preview(payload = row.value())</span>
    </summary>
    <div class="body"><p class="muted">Reading…</p></div>
  </details>
@endfor

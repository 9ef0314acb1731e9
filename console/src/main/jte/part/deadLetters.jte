<%-- SPDX-License-Identifier: Apache-2.0 --%>
@import static io.taffrail.console.pages.ConsoleFormat.*
@import io.taffrail.console.records.DeadLetterRow
@import java.util.List
@param String queue
@param String topic
@param boolean hasOlder
@param List<DeadLetterRow> rows
<div class="content scroll"><table>
  <thead><tr><th>Time (UTC)</th><th>Origin</th><th class="num">Attempts</th><th>Error</th><th>Key</th><th>Value</th></tr></thead>
  <tbody>
    @for(DeadLetterRow row : rows)
      <tr>
        <th scope="row"><a href="${link("/records", "topic", topic, "partition", 0, "from", "offset", "offset", row.offset())}">${time(row.timestampMs())}</a></th>
        <td><a href="${link("/queue/job", "queue", queue, "job", topic + "/0/" + row.offset())}">${row.origin().isEmpty() ? "unknown" : row.origin()}</a></td><td class="num">${row.attempts()}</td><td class="wrap">${row.error()}</td>
        <td class="wrap">@template.part.preview(payload = row.key())</td><td class="wrap">@template.part.preview(payload = row.value())</td>
      </tr>
    @else
      <tr><td class="empty" colspan="6">${hasOlder ? "The newest dead letters have all ended." : "No dead letter waits for a redrive."}</td></tr>
    @endfor
  </tbody>
</table></div>
@if(hasOlder)<p class="content"><a href="${link("/queue/jobs", "queue", queue, "state", "dead")}">All dead letters, the oldest first</a></p>@endif

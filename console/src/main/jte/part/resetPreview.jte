<%-- SPDX-License-Identifier: Apache-2.0 --%>
@import static io.taffrail.console.pages.ConsoleFormat.*
@import io.taffrail.client.admin.ResetPosition
@import java.util.List
@param List<ResetPosition> positions
@param boolean applied
!{int shown = Math.min(200, positions.size());}
@if(applied)<p class="note bad">Some partitions were not reset. The others were.</p>@endif
<div class="scroll short"><table>
  <thead><tr><th>Partition</th><th class="num">Before</th><th class="num">After</th><th class="num">Effect</th></tr></thead>
  <tbody>
  @for(ResetPosition position : positions.subList(0, shown))
    !{long moved = position.offset() - position.previousOffset();}
    <tr>
      <th scope="row">${position.partition().toString()}</th>
      @if(position.error().isPresent())
        <td class="wrap" colspan="3">${sentence(position.error().get().getMessage())}</td>
      @else
        <td class="num">${count(position.previousOffset())}</td><td class="num">${count(position.offset())}</td>
        <td class="num">${moved == 0 ? "none" : moved > 0 ? "skips up to " + count(moved) : "repeats up to " + count(-moved)}</td>
      @endif
    </tr>
  @endfor
  </tbody>
</table></div>
@if(shown < positions.size())<p class="muted">And ${count(positions.size() - shown)} more.</p>@endif
!{List<String> places = positions.stream().filter(each -> each.error().isEmpty()).map(each -> each.partition().topic() + "/" + each.partition().partition() + "/" + each.offset()).toList();}
@if(!applied && !places.isEmpty())<div class="actions"><button class="danger" name="apply" value="${String.join(" ", places)}">Reset ${count(places.size(), "partition")}</button></div>@endif

<%-- SPDX-License-Identifier: Apache-2.0 --%>
@import static io.taffrail.console.pages.ConsoleFormat.*
@import io.taffrail.console.records.PartitionOffsetRange
@import java.util.List
@param int found
@param boolean more
@param boolean backwards
@param List<Integer> missing
@param String next
@param List<PartitionOffsetRange> held
@if(!held.isEmpty())<p class="note warn">${held(held)} A download lacks them too. <a href="./groups/transactions">See the open transactions</a></p>@endif
@if(!missing.isEmpty())<p class="note warn">${count(missing.size(), "partition")} did not answer, and so could not be read. The first is partition ${missing.get(0)}.</p>@endif
@if(found == 0)<p class="empty">No record was found.</p>@endif
@if(!next.isEmpty())
  <div class="pager"><a class="button" href="${next}">${backwards ? "Older" : "Newer"} records</a></div>
@elseif(more)
  <p class="empty">There are more. Choose one partition to page through them.</p>
@endif

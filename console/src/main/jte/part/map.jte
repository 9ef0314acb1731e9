<%-- SPDX-License-Identifier: Apache-2.0 --%>
@import static io.taffrail.console.pages.ConsoleFormat.*
@import io.taffrail.console.live.ConsolePartitionMap
@import io.taffrail.console.pages.BrokerRow
@import io.taffrail.console.pages.ReplicaMark
@import java.util.List
@param List<BrokerRow> brokers
@param List<ConsolePartitionMap.Topic> topics
<table id="map" class="map" hx-swap-oob="true">
  <thead><tr><th>Topic</th>@for(BrokerRow broker : brokers)<th>Broker ${broker.summary().brokerId()}</th>@endfor</tr></thead>
  <tbody>
  @for(ConsolePartitionMap.Topic topic : topics)
    <tr>
      <th scope="row"><a href="${link("/topic", "topic", topic.name())}">${topic.name()}</a></th>
      @for(BrokerRow broker : brokers)
        !{List<ReplicaMark> marks = ReplicaMark.on(broker.summary().brokerId(), topic.partitions());}
        <td><div class="marks" role="img" aria-label="${ReplicaMark.summary(marks)}">
          @for(ReplicaMark mark : marks.subList(0, Math.min(marks.size(), ReplicaMark.SHOWN)))<i class="mark ${mark.role()}" title="Partition ${mark.partition()}: ${mark.meaning()}"></i>@endfor
          @if(marks.size() > ReplicaMark.SHOWN)<small>+${count(marks.size() - ReplicaMark.SHOWN)}</small>@endif
        </div></td>
      @endfor
    </tr>
  @else
    <tr><td class="empty" colspan="${brokers.size() + 1}">There are no topics yet.</td></tr>
  @endfor
  </tbody>
</table>

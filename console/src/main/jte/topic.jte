<%-- SPDX-License-Identifier: Apache-2.0 --%>
@import static io.taffrail.console.pages.ConsoleFormat.*
@import io.taffrail.client.admin.PartitionDescription
@import io.taffrail.client.admin.ReplicaDescription
@import io.taffrail.client.admin.TopicDescription
@import io.taffrail.console.live.TopicThroughput
@import io.taffrail.console.pages.ConsolePageFrame
@import io.taffrail.console.pages.ConsoleListPage
@import io.taffrail.console.pages.PartitionRow
@import io.taffrail.console.pages.ReplicaMark
@import io.taffrail.console.pages.TierFigures
@import io.taffrail.console.web.HttpParameters
@import java.util.List
@import java.util.Optional
@param ConsolePageFrame frame
@param HttpParameters query
@param TopicDescription topic
@param Optional<TopicThroughput.Rates> rates
@param ConsoleListPage<PartitionRow> partitions
!{boolean tiered = topic.tierId().isPresent();}
@template.part.layout(frame = frame, title = topic.topic(), content = @`
  @template.part.topicHead(frame = frame, topic = topic)
  <dl id="figures" class="stats" hx-swap-oob="true">
    @template.part.stat(label = "Partitions", value = count(topic.partitionCount()))
    @template.part.stat(label = "Replicas", value = count(topic.replicationFactor()))
    @template.part.stat(label = tiered ? "Local size" : "Size", value = (topic.partitions().stream().anyMatch(each -> each.sizeBytes().isEmpty()) ? "≥ " : "") + bytes((double) topic.partitions().stream().mapToLong(each -> new PartitionRow(each).size().orElse(0)).sum()))
    @if(tiered)
      !{TierFigures sums = TierFigures.of(topic.partitions());}
      @template.part.stat(label = "Remote size", value = sums.remoteSize())
      @template.part.stat(label = "Upload lag", value = sums.uploadLag())
    @endif
    @template.part.rates(rates = rates)
  </dl>
  <section class="card">
    <div class="title"><h2>Partitions</h2>@template.part.legend()</div>
    <div class="scroll"><table id="partitions" hx-swap-oob="true">
      <thead><tr>
        <th>Partition</th><th>Replicas on brokers</th><th>In sync</th><th class="num">First offset</th><th class="num">Next offset</th>
        <th class="num">Replica lag</th><th class="num">${tiered ? "Local size" : "Size"}</th>
        @if(tiered)
          <th class="num" title="Earlier records are read from the object store">Local start</th><th class="num">Remote size</th>
          <th class="num" title="Time for which the oldest closed segment has waited">Upload lag</th>
        @endif
      </tr></thead>
      <tbody>
      @for(PartitionRow row : partitions.items())
        !{PartitionDescription partition = row.partition(); int inSync = partition.isr().size();}
        <tr>
          <th scope="row"><a href="${link("/records", "topic", topic.topic(), "partition", partition.partition())}">Partition ${partition.partition()}</a></th>
          <td>
            @for(ReplicaDescription replica : partition.replicas())
              !{ReplicaMark mark = ReplicaMark.of(replica.brokerId(), partition);}
              <span class="replica"><i class="mark ${mark.role()}" role="img" aria-label="${mark.meaning()}" title="${mark.meaning()}"></i>${replica.brokerId()}
                @if(replica.state() != ReplicaDescription.State.ONLINE)<span class="muted">${word(replica.state())}</span>@endif</span>
            @endfor
          </td>
          <td>
            @if(partition.leaderId().isEmpty())<span class="badge bad">no leader</span>
            @else<span class="badge ${inSync < partition.effectiveMinIsr() ? "bad" : inSync < partition.replicas().size() ? "warn" : "good"}">${inSync} of ${partition.replicas().size()}</span>@endif
            @if(partition.targetReplicaCount() < topic.replicationFactor())<span class="badge warn">should have ${topic.replicationFactor()}</span>@endif
          </td>
          <td class="num">${count(row.start())}</td>
          <td class="num">${count(row.end())}</td>
          <td class="num">${count(row.lag())}</td>
          <td class="num">${row.size().isPresent() ? bytes((double) row.size().getAsLong()) : UNKNOWN}</td>
          @if(tiered)
            !{TierFigures figures = TierFigures.of(List.of(partition));}
            <td class="num">${count(row.localStart())}</td>
            <td class="num">${figures.remoteSize()}</td>
            <td class="num">${figures.uploadLag()}</td>
          @endif
        </tr>
      @endfor
      </tbody>
    </table></div>
    @template.part.pager(frame = frame, query = query, paged = partitions)
  </section>
`)

<%-- SPDX-License-Identifier: Apache-2.0 --%>
@import static io.taffrail.console.pages.ConsoleFormat.*
@import io.taffrail.client.admin.ClusterDescription
@import io.taffrail.client.admin.DirectoryDescription
@import io.taffrail.client.admin.HealthProblem
@import io.taffrail.client.admin.HealthVerdict
@import io.taffrail.client.admin.QuorumDescription
@import io.taffrail.client.admin.QuorumPeer
@import io.taffrail.console.live.ConsolePartitionMap
@import io.taffrail.console.live.TopicThroughput
@import io.taffrail.console.pages.BrokerRow
@import io.taffrail.console.pages.ConsolePageFrame
@import io.taffrail.console.pages.ConsoleListPage
@import io.taffrail.console.pages.PageSection
@import io.taffrail.console.web.HttpParameters
@import java.util.List
@param ConsolePageFrame frame
@param HttpParameters query
@param ClusterDescription cluster
@param PageSection<HealthVerdict> health
@param PageSection<QuorumDescription> quorum
@param List<BrokerRow> brokers
@param TopicThroughput throughput
@param ConsoleListPage<ConsolePartitionMap.Topic> map
@template.part.layout(frame = frame, title = "Cluster", charts = true, content = @`
  <div class="title"><h1>Cluster</h1><span class="muted">${cluster.clusterId()} · feature level ${cluster.featureLevel()}</span></div>
  <section id="health" hx-swap-oob="true" aria-label="Health">
    @if(health.value().isEmpty())
      <div class="verdict"><h2>Health unknown</h2><p>${health.absence()}</p></div>
    @elseif(health.value().get().healthy())
      <div class="verdict good"><h2>Healthy</h2><p>Every partition has a leader and all its replicas in sync.</p></div>
    @else
      <div class="verdict bad">
        <h2>Not healthy</h2>
        <ul>@for(HealthProblem problem : health.value().get().problems())<li><strong>${sentence(problem.summary())}</strong> ${sentence(problem.advice())}</li>@endfor</ul>
      </div>
    @endif
    @for(HealthProblem notice : health.value().map(HealthVerdict::notices).orElse(List.of()))
      <p class="note warn"><strong>${sentence(notice.summary())}</strong> ${sentence(notice.advice())}</p>
    @endfor
  </section>
  <dl id="figures" class="stats" hx-swap-oob="true">
    @template.part.stat(label = "Topics", value = count(cluster.health().topicCount()))
    @template.part.stat(label = "Partitions", value = count(cluster.health().partitionCount()))
    @template.part.stat(label = "Being moved", value = count(cluster.health().reassigningPartitionCount()))
    @if(health.value().flatMap(HealthVerdict::newestRecoveryPoint).isPresent())
      @template.part.stat(label = "Age of the newest backup", value = age(health.value().get().newestRecoveryPoint().get()))
    @elseif(health.value().isPresent())
      @template.part.stat(label = "Backups", value = "none")
    @endif
    @template.part.rates(rates = throughput.total())
  </dl>
  <div class="columns">
    @template.part.chart(id = "record-points", title = "Records per second", series = "Appended", unit = "", points = throughput.recordsChart())
    @template.part.chart(id = "byte-points", title = "Bytes per second", series = "In,Out", unit = "B", points = throughput.bytesChart())
  </div>
  <div class="columns wide-left">
    <section class="card">
      <h2>Brokers</h2>
      <div class="scroll"><table id="brokers" hx-swap-oob="true">
        <thead><tr><th>Broker</th><th>State</th><th>Address</th><th class="num">Leads</th><th class="num">Replicas</th><th>Disk</th></tr></thead>
        <tbody>
        @for(BrokerRow broker : brokers)
          <tr>
            <th scope="row"><a href="${link("/broker", "id", broker.summary().brokerId())}">Broker ${broker.summary().brokerId()}</a></th>
            <td><span class="badge ${broker.tone()}">${broker.state()}</span></td>
            <td>${name(broker.summary().address())} <span class="muted">${name(broker.summary().rack())}</span></td>
            <td class="num">${broker.details().map(known -> count(known.leaderCount())).orElse(UNKNOWN)}</td>
            <td class="num">${broker.details().map(known -> count(known.replicaCount())).orElse(UNKNOWN)}</td>
            <td>@for(DirectoryDescription disk : broker.disks())@template.part.disk(disk = disk)@else${UNKNOWN}@endfor</td>
          </tr>
        @endfor
        </tbody>
      </table></div>
    </section>
    <section class="card">
      <h2>Controllers</h2>
      <div class="scroll"><table id="quorum" hx-swap-oob="true">
        @if(quorum.value().isPresent())
          <caption>Raft term ${count(quorum.value().get().term())}, committed up to entry ${count(quorum.value().get().commitIndex())}</caption>
          <thead><tr><th>Node</th><th>Role</th><th class="num">Behind</th><th class="num">Last contact</th></tr></thead>
          <tbody>
          @for(QuorumPeer peer : quorum.value().get().peers())
            !{boolean silent = peer.sinceLastContact().filter(since -> since.toSeconds() >= 2).isPresent();}
            <tr>
              <th scope="row">Node ${peer.nodeId()}</th>
              <td><span class="badge ${silent ? "bad" : peer.role() == QuorumPeer.Role.LEADER ? "accent" : ""}">${silent ? "no contact" : word(peer.role())}</span></td>
              <td class="num">${count(peer.lagEntries())}</td>
              <td class="num">${silent ? duration(peer.sinceLastContact().get()) + " ago" : peer.sinceLastContact().isPresent() ? "just now" : UNKNOWN}</td>
            </tr>
          @endfor
          </tbody>
        @else
          <tbody><tr><td class="empty">${cluster.activeControllerId().isEmpty() ? "No controller is active." : quorum.absence()}</td></tr></tbody>
        @endif
      </table></div>
    </section>
  </div>
  <section class="card">
    <div class="title"><h2>Partitions on brokers</h2>@template.part.legend()</div>
    <div class="scroll">@template.part.map(brokers = brokers, topics = map.items())</div>
    @template.part.pager(frame = frame, query = query, paged = map)
  </section>
`)

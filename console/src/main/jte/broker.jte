<%-- SPDX-License-Identifier: Apache-2.0 --%>
@import static io.taffrail.console.pages.ConsoleFormat.*
@import io.taffrail.client.admin.BrokerDescription
@import io.taffrail.client.admin.BrokerSetting
@import io.taffrail.client.admin.DirectoryDescription
@import io.taffrail.console.pages.BrokerRow
@import io.taffrail.console.pages.ConsolePageFrame
@import io.taffrail.console.pages.PageSection
@import java.util.List
@param ConsolePageFrame frame
@param BrokerRow row
@param PageSection<List<BrokerSetting>> settings
!{BrokerDescription broker = row.details().get(); String title = "Broker " + row.summary().brokerId();}
@template.part.layout(frame = frame, title = title, content = @`
  <div id="heading" class="title" hx-swap-oob="true">
    <h1><a class="up" href="./">Cluster</a>${title}</h1><span class="badge ${row.tone()}">${row.state()}</span>
    <span class="muted">Version ${name(broker.softwareVersion())}, started ${time(broker.registerTime())} UTC</span>
    @if(!row.summary().diskProblem().isEmpty())<p class="note bad">${sentence(row.summary().diskProblem())}</p>@endif
  </div>
  <dl id="figures" class="stats" hx-swap-oob="true">
    @template.part.stat(label = "Leads", value = count(broker.leaderCount()))
    @template.part.stat(label = "Replicas", value = count(broker.replicaCount()))
    @template.part.stat(label = "Out of sync", value = count(row.summary().outOfSyncReplicaCount()))
    @template.part.stat(label = "Controller", value = broker.controller() ? "yes" : "no")
    @template.part.stat(label = "Safe to remove", value = row.summary().safeToRemove() ? "yes" : "no")
  </dl>
  <section class="card">
    <h2>Disk</h2>
    <div class="scroll"><table id="disks" hx-swap-oob="true">
      <thead><tr><th>Directory</th><th>State</th><th>Use</th><th class="num">Logs</th><th class="num">Reserve</th></tr></thead>
      <tbody>
      @for(DirectoryDescription disk : row.disks())
        <tr>
          <td class="wrap">${name(disk.path())}</td><td>${word(disk.state())}</td><td>@template.part.disk(disk = disk)</td>
          <td class="num">${bytes((double) disk.logBytes())}</td><td class="num">${bytes((double) disk.reserveBytes())}</td>
        </tr>
      @else
        <tr><td class="empty" colspan="5">The broker does not report its disk.</td></tr>
      @endfor
      </tbody>
    </table></div>
  </section>
  <section class="card">
    <h2>Settings</h2>
    <div class="scroll"><table id="settings" class="settings" hx-swap-oob="true">
      <thead><tr><th>Setting</th><th>Value</th><th>Source</th><th>Meaning</th></tr></thead>
      <tbody>
      @for(BrokerSetting setting : settings.value().orElse(List.of()))
        <tr>
          <th scope="row"><code>${setting.name()}</code></th>
          <td class="wrap"><code>${name(setting.value())}</code> <span class="muted">${inUnits(setting.name(), setting.value())}</span></td>
          <td>@if(setting.source().isEmpty())<span class="muted">default</span>@else<span class="badge accent">${name(setting.source())}</span>@endif</td>
          <td class="prose">${prose(setting.documentation())}</td>
        </tr>
      @else
        <tr><td class="empty" colspan="4">${settings.value().isPresent() ? "The broker does not report its settings." : settings.absence()}</td></tr>
      @endfor
      </tbody>
    </table></div>
  </section>
`)

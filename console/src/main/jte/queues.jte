<%-- SPDX-License-Identifier: Apache-2.0 --%>
@import io.taffrail.client.admin.QueueDescription
@import io.taffrail.console.pages.ConsolePageFrame
@import io.taffrail.console.pages.ConsoleListPage
@import io.taffrail.console.web.HttpParameters
@param ConsolePageFrame frame
@param HttpParameters query
@param ConsoleListPage<QueueDescription> queues
@template.part.layout(frame = frame, title = "Queues", content = @`
  <div class="title">
    <h1>Queues</h1>
    <div class="actions">
      @template.part.search(query = query, label = "Search queues")
      @if(frame.mayCreateQueues())<button class="primary" data-open="create">Create queue</button>@endif
    </div>
  </div>
  @template.part.queueTable(frame = frame, query = query, queues = queues, empty = query.has("q") ? "No queue has this text in its name." : "There are no queues yet, or none that you may see.")
  @if(frame.mayCreateQueues())@template.part.createQueue(frame = frame)@endif
`)

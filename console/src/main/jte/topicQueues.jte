<%-- SPDX-License-Identifier: Apache-2.0 --%>
@import io.taffrail.client.admin.QueueDescription
@import io.taffrail.client.admin.TopicDescription
@import io.taffrail.console.pages.ConsolePageFrame
@import io.taffrail.console.pages.ConsoleListPage
@import io.taffrail.console.web.HttpParameters
@param ConsolePageFrame frame
@param HttpParameters query
@param TopicDescription topic
@param ConsoleListPage<QueueDescription> queues
@template.part.layout(frame = frame, title = topic.topic(), content = @`
  @template.part.topicHead(frame = frame, topic = topic)
  @template.part.queueTable(frame = frame, query = query, queues = queues, empty = "No queue that you may see has its jobs or dead letters in this topic.")
`)

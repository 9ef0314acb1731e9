<%-- SPDX-License-Identifier: Apache-2.0 --%>
@import io.taffrail.client.admin.GroupLag
@import io.taffrail.client.admin.TopicDescription
@import io.taffrail.console.pages.ConsolePageFrame
@import io.taffrail.console.pages.ConsoleListPage
@import io.taffrail.console.web.HttpParameters
@import java.util.Optional
@param ConsolePageFrame frame
@param HttpParameters query
@param TopicDescription topic
@param ConsoleListPage<GroupLag> groups
@template.part.layout(frame = frame, title = topic.topic(), content = @`
  @template.part.topicHead(frame = frame, topic = topic)
  @template.part.groupTable(frame = frame, query = query, groups = groups, trends = Optional.empty(), empty = "No group that you may see reads this topic.")
`)

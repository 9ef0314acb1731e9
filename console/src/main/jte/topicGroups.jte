<%-- SPDX-License-Identifier: Apache-2.0 --%>
@import io.taffrail.client.admin.GroupLag
@import io.taffrail.client.admin.TopicDescription
@import io.taffrail.console.pages.Frame
@import io.taffrail.console.pages.Paged
@import io.taffrail.console.web.Parameters
@import java.util.Optional
@param Frame frame
@param Parameters query
@param TopicDescription topic
@param Paged<GroupLag> groups
@template.part.layout(frame = frame, title = topic.topic(), content = @`
  @template.part.topicHead(frame = frame, topic = topic)
  @template.part.groupTable(frame = frame, query = query, groups = groups, trends = Optional.empty(), empty = "No group that you may see reads this topic.")
`)

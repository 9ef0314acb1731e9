<%-- SPDX-License-Identifier: Apache-2.0 --%>
@import static io.taffrail.console.pages.ConsoleFormat.*
@import io.taffrail.console.live.TopicThroughput
@import java.util.Optional
@param Optional<TopicThroughput.Rates> rates
@template.part.stat(label = "Records per second", value = rates.map(known -> rate(known.records())).orElse(UNKNOWN))
@template.part.stat(label = "In", value = rates.map(known -> byteRate(known.bytesIn())).orElse(UNKNOWN))
@template.part.stat(label = "Out", value = rates.map(known -> byteRate(known.bytesOut())).orElse(UNKNOWN))

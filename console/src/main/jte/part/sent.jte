<%-- SPDX-License-Identifier: Apache-2.0 --%>
@import static io.taffrail.console.pages.ConsoleFormat.*
@import io.taffrail.client.PartitionRef
@import io.taffrail.client.RecordMetadata
@param RecordMetadata stored
!{PartitionRef at = stored.partition();}
<p class="note good">
  Stored in partition ${at.partition()}@if(stored.offset().isPresent()) at
  <a href="${link("/record", "topic", at.topic(), "partition", at.partition(), "offset", stored.offset().getAsLong())}">offset ${count(stored.offset())}</a>@endif.
</p>

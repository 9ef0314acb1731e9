<%-- SPDX-License-Identifier: Apache-2.0 --%>
@import static io.taffrail.console.pages.ConsoleFormat.*
@import io.taffrail.client.admin.QueueDescription
@import io.taffrail.console.values.QueueRate
@param QueueDescription queue
@if(queue.paused())<p class="note">The queue is paused. It delivers no task until it is resumed.</p>@endif
@if(queue.ratePerSecond() > 0)<p class="note">Deliveries are limited to ${QueueRate.text(queue.ratePerSecond())}.</p>@endif

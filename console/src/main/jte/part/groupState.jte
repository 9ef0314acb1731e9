<%-- SPDX-License-Identifier: Apache-2.0 --%>
@import static io.taffrail.console.pages.ConsoleFormat.*
@import io.taffrail.client.admin.GroupState
@param GroupState state
<span class="badge ${state == GroupState.STABLE ? "good" : state == GroupState.REBALANCING ? "warn" : ""}">${word(state)}</span>

<%-- SPDX-License-Identifier: Apache-2.0 --%>
@import static io.taffrail.console.pages.ConsoleFormat.*
@import io.taffrail.client.admin.TaskState
@param TaskState state
<span class="badge${state == TaskState.HELD ? " good" : state == TaskState.DEAD || state == TaskState.DYING ? " warn" : ""}">${word(state).replace('_', ' ')}</span>

<%-- SPDX-License-Identifier: Apache-2.0 --%>
@import static io.taffrail.console.pages.ConsoleFormat.*
@import io.taffrail.client.admin.OpenTransaction
@import java.util.List
@param List<OpenTransaction> blockers
@for(OpenTransaction open : blockers)
  <p class="note warn">It waits in ${open.partition().toString()} for <a href="${link("/groups/transactions", "group", open.groupId())}">a transaction${open.groupId().isEmpty() ? "" : " of " + name(open.groupId())}</a>, which has been open for ${duration(open.age())}.</p>
@endfor

<%-- SPDX-License-Identifier: Apache-2.0 --%>
@import static io.taffrail.console.pages.ConsoleFormat.*
@import io.taffrail.client.admin.Caller
@import io.taffrail.client.admin.UserDescription
@import io.taffrail.console.pages.AccessPage.UserRow
@import io.taffrail.console.pages.ConsolePageFrame
@import io.taffrail.console.pages.ConsoleListPage
@import io.taffrail.console.web.HttpParameters
@import io.taffrail.model.access.AccessRule
@import io.taffrail.model.access.Quota
@import java.util.List
@param ConsolePageFrame frame
@param HttpParameters query
@param Caller caller
@param ConsoleListPage<UserDescription> users
@param List<UserRow> userRows
@param String usersAbsence
@param String absence
@param ConsoleListPage<AccessRule> rules
@param ConsoleListPage<Quota> quotas
@template.part.layout(frame = frame, title = "Access", content = @`
  <div class="title"><h1>Access</h1><div class="actions">@template.part.search(query = query, label = "Search users, rules and quotas")</div></div>
  <section id="caller" class="card" hx-swap-oob="true">
    <h2>You are @if(caller.principal().isEmpty())${caller.enforced() ? "a node" : "anonymous"}@else<code>${name(caller.principal())}</code>@endif</h2>
    @if(!caller.enforced())<p class="note warn">The brokers accept clients without TLS, which may do everything. Rules and quotas bind only the others.</p>@endif
    <p>
      You may
      @for(AccessRule rule : caller.rules().subList(0, Math.min(100, caller.rules().size())))
        <span class="badge accent">${word(rule.operation())} ${name(rule.resource())}</span>
      @else
        do nothing yet. An administrator can give you a rule with <code>taffrail acl add</code>.
      @endfor
      @if(caller.rules().size() > 100)and more. <code>taffrail acl whoami</code> lists all.@endif
    </p>
    <div class="scroll"><table>
      <thead><tr><th>Your quota</th><th class="num">In</th><th class="num">Out</th><th class="num">Requests</th></tr></thead>
      <tbody><tr><td>on each broker</td>@template.part.quota(quota = caller.quota())</tr></tbody>
    </table></div>
  </section>
  <section class="card">
    <h2>Users</h2>
    <div class="scroll"><table id="users" hx-swap-oob="true">
      <thead><tr><th>User</th><th>Mechanisms</th><th>Rules</th></tr></thead>
      <tbody>
      @for(UserRow row : userRows)
        <tr>
          <th scope="row">${name(row.user().name())}</th>
          <td>${String.join(", ", row.user().mechanisms())}@if(row.user().hasOldPassword()) <span class="badge">old password still works</span>@endif</td>
          <td>
            @for(AccessRule rule : row.rules().subList(0, Math.min(20, row.rules().size())))
              <span class="badge">${word(rule.operation())} ${name(rule.resource())}</span>
            @else
              none
            @endfor
            @if(row.rules().size() > 20)and ${row.rules().size() - 20} more@endif
          </td>
        </tr>
      @else
        <tr><td class="empty" colspan="3">${usersAbsence.isEmpty() && !query.text("q").isEmpty() ? "None matches the search." : usersAbsence.isEmpty() ? "No users with passwords. Add one with 'taffrail user create'." : usersAbsence}</td></tr>
      @endfor
      </tbody>
    </table></div>
    @template.part.pager(frame = frame, query = query, paged = users, id = "user-pager")
  </section>
  <section class="card">
    <h2>Rules</h2>
    <div class="scroll"><table id="rules" hx-swap-oob="true">
      <thead><tr><th>Principal</th><th>Operation</th><th>Resource</th></tr></thead>
      <tbody>
      @for(AccessRule rule : rules.items())
        <tr><th scope="row">${name(rule.principal().toString())}</th><td>${word(rule.operation())}</td><td>${name(rule.resource())}</td></tr>
      @else
        <tr><td class="empty" colspan="3">${absence.isEmpty() && !query.text("q").isEmpty() ? "None matches the search." : absence.isEmpty() ? "No rules. Add one with 'taffrail acl add'." : absence}</td></tr>
      @endfor
      </tbody>
    </table></div>
    @template.part.pager(frame = frame, query = query, paged = rules)
  </section>
  <section class="card">
    <h2>Quotas</h2>
    <div class="scroll"><table id="quotas" hx-swap-oob="true">
      <thead><tr><th>Principal</th><th class="num">In</th><th class="num">Out</th><th class="num">Requests</th></tr></thead>
      <tbody>
      @for(Quota quota : quotas.items())
        <tr><th scope="row">${name(quota.principal().toString())}</th>@template.part.quota(quota = quota)</tr>
      @else
        <tr><td class="empty" colspan="4">${absence.isEmpty() && !query.text("q").isEmpty() ? "None matches the search." : absence.isEmpty() ? "No quotas. Set one with 'taffrail quota set'." : absence}</td></tr>
      @endfor
      </tbody>
    </table></div>
    @template.part.pager(frame = frame, query = query, paged = quotas, id = "quota-pager")
  </section>
`)

<%-- SPDX-License-Identifier: Apache-2.0 --%>
@import static io.taffrail.console.pages.ConsoleFormat.*
@import io.taffrail.console.pages.ConsolePageFrame
@import io.taffrail.console.web.HttpParameters
@param ConsolePageFrame frame
@param HttpParameters query
@template.part.layout(frame = frame, title = "Sign in", live = false, content = @`
  <form class="card narrow" method="post" hx-post="${link("/sign-in", "next", query.raw("next"))}" hx-target="find .outcome" hx-sync="this:drop">
    <h1>Sign in</h1>
    <p class="muted">The brokers decide what you may see and change. With a token, leave the user empty.</p>
    <label>User<input name="user" autofocus autocomplete="username" autocapitalize="none" spellcheck="false"></label>
    <label>Password or token<input type="password" name="token" required autocomplete="current-password"></label>
    <div class="actions"><button class="primary">Sign in</button></div>
    <div class="outcome" role="alert"></div>
  </form>
`)

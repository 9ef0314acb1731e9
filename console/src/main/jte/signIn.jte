<%-- SPDX-License-Identifier: Apache-2.0 --%>
@import static io.taffrail.console.pages.Format.*
@import io.taffrail.console.pages.Frame
@import io.taffrail.console.web.Parameters
@param Frame frame
@param Parameters query
@template.part.layout(frame = frame, title = "Sign in", live = false, content = @`
  <form class="card narrow" method="post" hx-post="${link("/sign-in", "next", query.raw("next"))}" hx-target="find .outcome" hx-sync="this:drop">
    <h1>Sign in</h1>
    <p class="muted">The brokers check your token, and decide what you may see and change.</p>
    <label>Token<input type="password" name="token" required autofocus autocomplete="off"></label>
    <div class="actions"><button class="primary">Sign in</button></div>
    <div class="outcome" role="alert"></div>
  </form>
`)

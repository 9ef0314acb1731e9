<%-- SPDX-License-Identifier: Apache-2.0 --%>
@import static io.taffrail.console.pages.ConsoleFormat.*
@import io.taffrail.console.pages.ConsolePageFrame
@import io.taffrail.console.web.ConsoleRequestException
@param ConsolePageFrame frame
@param ConsoleRequestException refusal
!{String title = switch (refusal.status()) { case 401, 403 -> "Not allowed"; case 404 -> "Not found"; case 503 -> "The cluster does not answer"; default -> "That did not work"; };}
@template.part.layout(frame = frame, title = title, live = false, retry = refusal.status() == 503 && !frame.path().endsWith("/download"), content = @`
  <section class="card narrow">
    <h1>${title}</h1>
    <p class="content">${name(refusal.getMessage())}</p>
    @if(refusal.status() == 403)<p><a href="./access">See what you may do</a></p>@endif
  </section>
`)

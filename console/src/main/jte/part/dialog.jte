<%-- SPDX-License-Identifier: Apache-2.0 --%>
@import gg.jte.Content
@import io.taffrail.console.pages.ConsolePageFrame
@param ConsolePageFrame frame
@param String id
@param String title
@param String action
@param String submit
@param Content content
@param boolean danger = false
<dialog id="${id}" aria-labelledby="${id}-title">
  <form hx-post="${action}" hx-target="find .outcome" hx-sync="this:drop" autocomplete="off">
    <h2 id="${id}-title">${title} <small>in ${frame.cluster()}</small></h2>
    ${content}
    <div class="actions">
      <button type="button" data-close>Close</button>
      <button class="${danger ? "danger" : "primary"}">${submit}</button>
    </div>
    <div class="outcome" role="alert"></div>
  </form>
</dialog>

<%-- SPDX-License-Identifier: Apache-2.0 --%>
@import static io.taffrail.console.pages.Format.*
@import io.taffrail.console.web.Refusal
@param Refusal refusal
<p class="note bad">${name(refusal.getMessage())}</p>

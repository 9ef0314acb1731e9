<%-- SPDX-License-Identifier: Apache-2.0 --%>
@import static io.taffrail.console.pages.ConsoleFormat.*
@param String text
<input type="hidden" name="preview" value="yes">
<label><span>Type <code>${name(text)}</code> to confirm</span><input name="confirm" required spellcheck="false"></label>

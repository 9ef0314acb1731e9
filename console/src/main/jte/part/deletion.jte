<%-- SPDX-License-Identifier: Apache-2.0 --%>
@import static io.taffrail.console.pages.ConsoleFormat.*
@import io.taffrail.console.pages.ConsolePageFrame
@import java.util.List
@param ConsolePageFrame frame
@param List<String> losses
@param String submit
@param String value
<div class="note warn">
  Nothing has changed yet. In cluster <strong>${frame.cluster()}</strong>:
  <ul class="losses">@for(String loss : losses)<li>${sentence(loss)}</li>@endfor</ul>
</div>
<div class="actions"><button class="danger" name="apply" value="${value}">${submit}</button></div>

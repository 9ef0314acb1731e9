<%-- SPDX-License-Identifier: Apache-2.0 --%>
@import static io.taffrail.console.pages.ConsoleFormat.*
@import java.util.OptionalDouble
@param OptionalDouble growth
@if(growth.isEmpty())${UNKNOWN}
@elseif(Math.abs(growth.getAsDouble()) < 0.1)<span class="muted">steady</span>
@elseif(growth.getAsDouble() > 0)<span class="rising">↗ rising ${rate(growth.getAsDouble())}/s</span>
@else<span class="falling">↘ falling ${rate(-growth.getAsDouble())}/s</span>@endif

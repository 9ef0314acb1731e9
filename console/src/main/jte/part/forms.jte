<%-- SPDX-License-Identifier: Apache-2.0 --%>
@import static io.taffrail.console.pages.ConsoleFormat.*
@import io.taffrail.console.values.PayloadDecoder
@import io.taffrail.console.values.KeyValueDecoders
@import io.taffrail.console.values.PayloadFormat
@import java.util.List
@param KeyValueDecoders decoders
@for(String part : List.of("key", "value"))
  !{PayloadDecoder decoder = part.equals("key") ? decoders.key() : decoders.value();}
  <label>${part.equals("key") ? "Key" : "Value"} as<select name="${part}Form">
    @for(PayloadFormat form : PayloadFormat.values())
      <option value="${word(form)}" selected="${form == decoder.form()}">${form == PayloadFormat.AUTO ? decoder.type().map(type -> type.name()).orElse("detected") : form == PayloadFormat.FIELDS ? "protobuf fields" : word(form)}</option>
    @endfor
  </select></label>
@endfor

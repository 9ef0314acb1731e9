// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.records;

import io.taffrail.cli.PointInTime;
import io.taffrail.client.StartFrom;
import java.util.Iterator;
import java.util.List;
import java.util.OptionalLong;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Converter for a position: earliest, latest, an offset, an age, or a time after @. */
public final class StartOption implements ITypeConverter<StartFrom> {
    /** The positions that are words, for the Tab key. */
    public static final class Words implements Iterable<String> {
        @Override
        public Iterator<String> iterator() {
            return List.of("earliest", "latest").iterator();
        }
    }

    @Override
    public StartFrom convert(String text) {
        if (text.equals("earliest")) {
            return StartFrom.earliest();
        }
        if (text.equals("latest")) {
            return StartFrom.latest();
        }
        if (text.matches("[0-9]{1,18}")) {
            return StartFrom.offset(Long.parseLong(text));
        }
        if (text.matches("-[0-9]+")) {
            throw new TypeConversionException(
                    "an offset is not negative. For the last records, use --tail "
                            + text.substring(1));
        }
        OptionalLong time = PointInTime.read(text);
        if (time.isEmpty()) {
            throw new TypeConversionException(
                    "'" + text + "' is not earliest, latest, an offset, " + PointInTime.FORMS);
        }
        return StartFrom.timestampMs(time.getAsLong());
    }
}

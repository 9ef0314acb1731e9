// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.queue;

import io.taffrail.cli.PointInTime;
import io.taffrail.cli.records.StartOption;
import io.taffrail.client.StartFrom;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/**
 * Parses the argument that says where a work queue starts to read its topic: earliest, latest or a
 * time. It accepts no offset, because that would apply to every partition.
 */
public final class QueueStart implements ITypeConverter<StartFrom> {
    @Override
    public StartFrom convert(String text) {
        if (!text.matches("earliest|latest") && PointInTime.read(text).isEmpty()) {
            throw new TypeConversionException(
                    "'" + text + "' is not earliest, latest, " + PointInTime.FORMS);
        }
        return new StartOption().convert(text);
    }
}

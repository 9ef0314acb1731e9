// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli;

import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Converter for the id of a node or the number of a partition. */
public final class IdOption implements ITypeConverter<Integer> {
    @Override
    public Integer convert(String text) {
        int id;
        try {
            id = Integer.parseInt(text);
        } catch (NumberFormatException e) {
            throw new TypeConversionException(
                    "'" + text + "' is not a number from 0 to " + Integer.MAX_VALUE);
        }
        if (id < 0) {
            throw new TypeConversionException("'" + text + "' must not be negative");
        }
        return id;
    }
}

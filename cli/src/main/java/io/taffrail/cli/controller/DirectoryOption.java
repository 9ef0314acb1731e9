// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.controller;

import io.taffrail.model.cluster.DirectoryId;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Converter for the id of a data directory. The command decides about an empty text. */
final class DirectoryOption implements ITypeConverter<String> {
    @Override
    public String convert(String text) {
        try {
            return text.isEmpty() ? text : DirectoryId.parse(text).toString();
        } catch (IllegalArgumentException e) {
            throw new TypeConversionException(
                    "'"
                            + text
                            + "' is not a UUID in lower case, as 'taffrail cluster quorum' shows it");
        }
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.group;

import io.taffrail.model.group.GroupIds;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Converter for a group's name. A name that no group can have is an invalid argument. */
public final class GroupName implements ITypeConverter<String> {
    @Override
    public String convert(String name) {
        try {
            GroupIds.require(name);
            return name;
        } catch (IllegalArgumentException e) {
            throw new TypeConversionException(e.getMessage());
        }
    }
}

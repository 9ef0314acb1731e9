// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli;

import io.taffrail.model.tier.TierId;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/**
 * Parses a command-line argument as a tier id: the UUID under which a tiered topic's objects are
 * kept in the object store.
 */
public final class TierOption implements ITypeConverter<TierId> {
    @Override
    public TierId convert(String text) {
        return TierId.parse(text)
                .orElseThrow(() ->
                        new TypeConversionException(
                                "'"
                                        + text
                                        + "' is not a UUID in lower case, as 'taffrail tier list' shows it"));
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.tier;

import io.taffrail.cli.CommandFailedException;
import io.taffrail.tier.store.StoreException;
import picocli.CommandLine.Parameters;

/** Arguments that name an object store. */
public final class StoreOptions extends BucketOptions {
    @Parameters(
            paramLabel = "LOCATION",
            description = "The store, as in tier.store: a directory, or s3://bucket/prefix.")
    private String location;

    /** Returns a reader of the store. The caller closes it. */
    public StoreReader open() throws CommandFailedException, StoreException {
        return open(location);
    }
}

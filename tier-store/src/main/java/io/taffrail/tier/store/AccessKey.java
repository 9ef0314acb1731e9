// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.store;

/**
 * Holds an S3 access key id and its secret, for callers that must not use the credentials of the
 * environment. {@link #toString} leaves out the secret.
 */
public record AccessKey(String id, String secret) {
    @Override
    public String toString() {
        return id;
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.store;

/** Key for a bucket, for callers that must not use the keys of the environment. */
public record AccessKey(String id, String secret) {
    @Override
    public String toString() {
        return id;
    }
}

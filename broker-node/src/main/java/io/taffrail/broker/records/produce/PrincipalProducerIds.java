// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.produce;

import static io.taffrail.model.Invariants.check;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.Hashing;
import io.taffrail.model.batch.WriterIds;

/**
 * Creates and checks producer ids that are bound to a principal. The id contains a hash of the
 * principal, so every broker can check its owner without a table.
 *
 * <pre>
 * bit 62         set
 * bits 40 to 61  from SHA-256 of the number (8 bytes, little-endian) and the principal (UTF-8)
 * bits 0 to 39   number from the controller
 * </pre>
 *
 * The hash needs no key, because a caller cannot choose the principal that is put into it. The ids
 * that a caller can compute for itself are not those of others.
 */
final class PrincipalProducerIds {
    private static final long BOUND = 1L << 62;
    private static final long NUMBER = (1L << 40) - 1;
    private static final long HASH = BOUND - 1 - NUMBER;

    private PrincipalProducerIds() {}

    static long bind(long number, String principal) {
        check(number <= NUMBER, "producer number %d has more than 40 bits", number);
        return BOUND | (hash(number, principal) & HASH) | number;
    }

    static long bindWriter(int coordinator, long number, String principal) {
        return WriterIds.of(coordinator, hash(number, principal), number);
    }

    private static long hash(long number, String principal) {
        return Hashing.sha256()
                .newHasher()
                .putLong(number)
                .putString(principal, UTF_8)
                .hash()
                .asLong();
    }

    static boolean isBound(long id) {
        return id >= BOUND;
    }

    static boolean belongsTo(long id, String principal) {
        return id
                == (WriterIds.isWriter(id)
                        ? bindWriter(WriterIds.coordinatorOf(id), WriterIds.numberOf(id), principal)
                        : bind(id & NUMBER, principal));
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model.access;

import java.util.EnumSet;
import java.util.Locale;
import java.util.Set;

/** Kind of the things that rules protect. */
public enum ResourceKind {
    TOPIC(Set.of(Operation.values())),
    GROUP(
            Set.of(
                    Operation.READ,
                    Operation.WRITE,
                    Operation.DELETE,
                    Operation.ALTER,
                    Operation.DESCRIBE,
                    Operation.ADMIN)),
    /** The cluster with all its topics and groups. It has no name. */
    CLUSTER(Set.of(Operation.DESCRIBE, Operation.ADMIN));

    @SuppressWarnings("ImmutableEnumChecker") // immutable, because Set.of created it
    private final Set<Operation> operations;

    ResourceKind(Set<Operation> operations) {
        this.operations = operations;
    }

    void require(Operation operation) {
        if (!operations.contains(operation)) {
            throw new IllegalArgumentException(
                    "a %s has no operation %s, only %s"
                            .formatted(this, operation, EnumSet.copyOf(operations)));
        }
    }

    /** Returns a resource as the command line writes it. */
    String text(Object name) {
        return this == CLUSTER ? toString() : this + ":" + name;
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}

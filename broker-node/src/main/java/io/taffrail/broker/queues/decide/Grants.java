// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.queues.decide;

import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import java.util.Optional;

/** Source of the grants of one coordinator, in ascending order. */
final class Grants {
    private Grant last;
    private Optional<Grant> committed = Optional.empty();

    Grants(Grant last) {
        this.last = last;
    }

    Grant next() {
        last = new Grant(last.epoch(), last.number() + 1);
        return last;
    }

    Grant last() {
        return last;
    }

    void onCommitted(Grant upTo) {
        committed = Optional.of(upTo);
    }

    boolean areCommitsReported() {
        return committed.isPresent();
    }

    boolean isCommitted(Grant grant) {
        return committed.isPresent() && !grant.isAfter(committed.get());
    }

    /** Returns why a grant cannot be judged here: a later coordinator has given it. */
    Optional<LogFailure> refusalOf(Grant grant) {
        return grant.isAfter(last)
                ? Optional.of(
                        LogFailure.of(LogError.RECONNECT, "the queue has a newer coordinator"))
                : Optional.empty();
    }
}

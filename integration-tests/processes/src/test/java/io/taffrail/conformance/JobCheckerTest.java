// SPDX-License-Identifier: Apache-2.0
package io.taffrail.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.conformance.JobChecker.Attempt;
import io.taffrail.conformance.JobChecker.Job;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class JobCheckerTest {
    private static final List<Job> JOBS =
            List.of(new Job("fine-0", 1, 10), new Job("poison-1", 1, 0));
    private static final Attempt FINE = new Attempt("fine-0", 1, 10, "w", false);
    private static final Attempt POISON = new Attempt("poison-1", 1, 20, "w", false);

    private static String found(Attempt... attempts) {
        return String.join("\n", JobChecker.check(JOBS, List.of(attempts), Set.of("poison-1")));
    }

    @Test
    void findsEachBrokenPromise() {
        assertThat(found(FINE, POISON)).isEmpty();
        assertThat(found(POISON)).contains("neither done nor dead");
        assertThat(found(FINE, new Attempt("fine-0", 2, 11, "w", false), POISON))
                .contains("after its confirmation");
        assertThat(found(new Attempt("fine-0", 1, 9, "w", false), POISON)).contains("early");
        assertThat(found(FINE, new Attempt("poison-1", 1, 5, "w", false))).contains("overtook");
    }
}

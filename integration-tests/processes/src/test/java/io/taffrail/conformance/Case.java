// SPDX-License-Identifier: Apache-2.0
package io.taffrail.conformance;

import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;

/** Marks a method as a case. Its class has a constructor that takes the {@link Run}. */
@Retention(RetentionPolicy.RUNTIME)
@interface Case {
    /**
     * Returns whether no other case may run at the same time. A case needs that to use {@link
     * Run#stage()}. Also choose it if the case has a time limit of a few seconds, starts programs
     * or writes many megabytes.
     */
    boolean alone() default false;

    /** Returns whether only the soak runs the case. It then runs alone. */
    boolean isLong() default false;

    /** Returns whether the case tests a feature that the Java client does not have. */
    boolean notInJava() default false;

    /** Bugs for which the case must fail. */
    PlantedBug[] finds() default {};
}

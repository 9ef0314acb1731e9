// SPDX-License-Identifier: Apache-2.0
package io.taffrail.conformance;

import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;

/** Marks a method as a case. Its class has a constructor that takes the {@link Run}. */
@Retention(RetentionPolicy.RUNTIME)
@interface Case {
    /** Whether only the soak runs the case. */
    boolean isLong() default false;

    /** Whether the case is about something that only the packages offer, and Java does not. */
    boolean notInJava() default false;

    /** Bugs for which the case must fail. */
    PlantedBug[] finds() default {};
}

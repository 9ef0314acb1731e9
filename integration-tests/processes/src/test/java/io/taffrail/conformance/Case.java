// SPDX-License-Identifier: Apache-2.0
package io.taffrail.conformance;

import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;

/** Marks a method as a case. Its class has a constructor that takes the {@link Run}. */
@Retention(RetentionPolicy.RUNTIME)
@interface Case {
    /** Returns whether only the soak runs the case. */
    boolean isLong() default false;

    /** Returns whether the case tests a feature that the Java client does not have. */
    boolean notInJava() default false;

    /** Bugs for which the case must fail. */
    PlantedBug[] finds() default {};
}

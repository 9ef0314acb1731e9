// SPDX-License-Identifier: Apache-2.0
package io.taffrail.node.errors;

import io.taffrail.model.LogError;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/** Error that a test provokes, from the table of errors. */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface Provokes {
    LogError value();
}

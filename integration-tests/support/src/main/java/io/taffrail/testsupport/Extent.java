// SPDX-License-Identifier: Apache-2.0
package io.taffrail.testsupport;

/** Part of an operation that is carried out. */
enum Extent {
    WHOLE,
    HALF;

    int of(int count) {
        return this == WHOLE ? count : count / 2;
    }
}

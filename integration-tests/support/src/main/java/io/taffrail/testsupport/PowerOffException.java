// SPDX-License-Identifier: Apache-2.0
package io.taffrail.testsupport;

import java.io.IOException;

/**
 * Thrown if the simulated machine is off, or was off since the file was opened. The simulation has
 * already ended the process that gets it.
 */
public final class PowerOffException extends IOException {
    private static final long serialVersionUID = 1;

    PowerOffException(String what) {
        super("power is off: " + what);
    }
}

// SPDX-License-Identifier: Apache-2.0
/**
 * Simulated machine for tests: a clock that moves only when a test moves it, a disk that loses what
 * was not forced, and processes whose threads run on simulated time. Tests with real processes get
 * their ports from {@link io.taffrail.testsupport.FreePorts}.
 *
 * <p>{@link io.taffrail.testsupport.SimulatedDisk} and {@code NioFileSystem} pass the same tests.
 * On request, the simulated disk does the worst that the package comment of {@code
 * io.taffrail.logstore.files} allows. It does more damage than that only in methods whose comments
 * say so.
 */
package io.taffrail.testsupport;

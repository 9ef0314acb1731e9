// SPDX-License-Identifier: Apache-2.0
/** Figures of the cluster that all tabs of one identity share, and the sessions that own them. */
package io.taffrail.console.live;

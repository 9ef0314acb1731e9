// SPDX-License-Identifier: Apache-2.0
/** Clients that record what they do and see, and the checker of these records. */
package io.taffrail.workload;

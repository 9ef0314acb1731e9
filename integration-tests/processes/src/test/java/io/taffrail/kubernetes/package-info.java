// SPDX-License-Identifier: Apache-2.0
/** The chart and its manual on a real Kubernetes. See docs/internals/testing.md. */
package io.taffrail.kubernetes;

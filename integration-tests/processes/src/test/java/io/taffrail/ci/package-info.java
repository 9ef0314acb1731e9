// SPDX-License-Identifier: Apache-2.0
/** These tests check the scripts and the lint rules of CI, and the project's version. */
package io.taffrail.ci;

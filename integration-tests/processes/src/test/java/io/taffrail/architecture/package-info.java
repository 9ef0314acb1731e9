// SPDX-License-Identifier: Apache-2.0
/** These tests check which packages may import which, and that the packages are documented. */
package io.taffrail.architecture;

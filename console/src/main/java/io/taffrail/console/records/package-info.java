// SPDX-License-Identifier: Apache-2.0
/** Reading, searching and showing records in bounded memory. */
package io.taffrail.console.records;

// SPDX-License-Identifier: Apache-2.0
/** Tests of clients in other languages, which use stubs generated from the {@code .proto} files. */
package io.taffrail.node.polyglot;

// SPDX-License-Identifier: Apache-2.0
/**
 * This package prints the answers of admin calls as JSON of the messages in the {@code .proto}
 * files. The rules are those of protobuf: names in lowerCamelCase, 64-bit numbers as strings,
 * constants by their full names, absent fields omitted. Zeros, empty texts and empty lists are
 * printed.
 */
package io.taffrail.cli.json;

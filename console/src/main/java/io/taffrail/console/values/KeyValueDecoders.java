// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.values;

/** Pairs the decoders with which the keys and the values of a topic are shown. */
public record KeyValueDecoders(PayloadDecoder key, PayloadDecoder value) {
    public static final KeyValueDecoders AUTO =
            new KeyValueDecoders(PayloadDecoder.AUTO, PayloadDecoder.AUTO);
}

// SPDX-License-Identifier: Apache-2.0
package io.taffrail.api.transport;

import java.io.IOException;
import java.nio.file.Path;

/**
 * Certificates or a key in PEM form.
 *
 * @param origin file or setting that has the text, for messages
 */
public record Pem(String origin, String text) {
    public static Pem read(Path file) throws IOException {
        return new Pem(file.toString(), SecretFile.text(file));
    }

    /** Returns the origin, because the text may be secret. */
    @Override
    public String toString() {
        return origin;
    }
}

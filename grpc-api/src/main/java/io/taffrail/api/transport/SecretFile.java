// SPDX-License-Identifier: Apache-2.0
package io.taffrail.api.transport;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.primitives.Bytes;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * Reads tokens, and certificates and private keys in PEM form, from small files. Errors name the
 * file, never its content.
 */
public final class SecretFile {
    private static final int MAX_BYTES = 4 << 20;
    private static final Pattern BLOCK =
            Pattern.compile("-----BEGIN ([A-Z ]+)-----([^-]*)-----END \\1-----");

    /** Start of a JSON Web Token or of a PEM block, or the end of a generated password. */
    private static final Pattern SECRET =
            Pattern.compile("eyJ[\\w-]{10,}\\.[\\w-]*\\.|-----BEGIN |:[0-9a-f]{32}$");

    private static final int SEQUENCE = 0x30;
    private static final int OCTET_STRING = 0x04;

    private SecretFile() {}

    /** Returns the text of a small file, without a byte order mark. */
    public static String text(Path file) throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            return new String(in.readNBytes(MAX_BYTES), UTF_8).replace("\uFEFF", "");
        } catch (IOException e) {
            throw unreadable(file, e);
        }
    }

    private static IOException unreadable(Path file, IOException cause) {
        if (SECRET.matcher(file.toString()).find()) { // the cause repeats it too
            return new IOException(
                    "a token or PEM text was given in place of a path: write it to a file, and name that file");
        }
        if (cause instanceof NoSuchFileException) {
            return new IOException(file + ": there is no such file", cause);
        }
        String why =
                cause instanceof AccessDeniedException ? "permission denied" : cause.getMessage();
        return new IOException(file + ": " + why, cause);
    }

    /** Returns the value of an Authorization header with the token in a file. */
    public static String bearer(Path file) throws IOException {
        String token = text(file).strip();
        if (!token.matches("[!-~]+")) {
            throw new IOException(
                    file
                            + (token.isEmpty() ? " is empty, but" : "")
                            + " must contain one token and nothing else");
        }
        return "Bearer " + token;
    }

    /** Returns all certificates of a file, at least one. */
    public static List<X509Certificate> certificates(Pem file) throws IOException {
        List<X509Certificate> certificates = new ArrayList<>();
        try {
            CertificateFactory factory = CertificateFactory.getInstance("X.509");
            for (MatchResult block : blocks(file, "CERTIFICATE", "certificate")) {
                certificates.add(
                        (X509Certificate)
                                factory.generateCertificate(
                                        new ByteArrayInputStream(content(block))));
            }
        } catch (CertificateException | IllegalArgumentException e) {
            throw new IOException(file + " has a damaged certificate: " + e.getMessage(), e);
        }
        return certificates;
    }

    /**
     * Returns the private key in a file, or empty if it is no key of that algorithm. It may be in
     * the form of PKCS #8, PKCS #1 or SEC 1. The label does not decide, because some tools write
     * the wrong one.
     */
    static Optional<PrivateKey> key(Pem file, PublicKey certified) throws IOException {
        MatchResult block =
                blocks(file, "(RSA |EC )?PRIVATE KEY", "unencrypted private key").get(0);
        try {
            byte[] key = content(block);
            return fromPkcs8(key, certified)
                    .or(() -> fromPkcs8(toPkcs8(key, certified), certified));
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    private static Optional<PrivateKey> fromPkcs8(byte[] key, PublicKey certified) {
        try {
            return Optional.of(
                    KeyFactory.getInstance(certified.getAlgorithm())
                            .generatePrivate(new PKCS8EncodedKeySpec(key)));
        } catch (GeneralSecurityException e) {
            return Optional.empty();
        }
    }

    private static List<MatchResult> blocks(Pem file, String label, String what)
            throws IOException {
        List<MatchResult> blocks =
                BLOCK.matcher(file.text())
                        .results()
                        .filter(block -> block.group(1).matches(label))
                        .toList();
        if (blocks.isEmpty()) {
            throw new IOException(file + " contains no " + what + " in PEM form");
        }
        return blocks;
    }

    private static byte[] content(MatchResult block) {
        return Base64.getMimeDecoder().decode(block.group(2));
    }

    /**
     * Wraps a key as PKCS #8, the only form that the JDK reads: version 0, algorithm, key. The
     * algorithm is the first element of the public key. Bouncy Castle could do this, but would add
     * 9 MB to every client.
     */
    private static byte[] toPkcs8(byte[] key, PublicKey certified) {
        byte[] info = certified.getEncoded();
        int at = 2 + (info[1] < 0 ? info[1] & 0x7F : 0);
        byte[] algorithm = Arrays.copyOfRange(info, at, at + 2 + info[at + 1]);
        return der(SEQUENCE, Bytes.concat(new byte[] {2, 1, 0}, algorithm, der(OCTET_STRING, key)));
    }

    private static byte[] der(int tag, byte[] content) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        out.write(tag);
        if (content.length > 0xFF) {
            out.write(0x82);
            out.write(content.length >> 8);
        } else if (content.length > 0x7F) {
            out.write(0x81);
        }
        out.write(content.length);
        out.writeBytes(content);
        return out.toByteArray();
    }
}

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
import java.security.Signature;
import java.security.SignatureException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * Readers of certificates and keys in PEM form, and of tokens. Errors name the file, never its
 * content.
 */
public final class SecretFile {
    private static final int MAX_BYTES = 4 << 20;
    private static final Pattern BLOCK =
            Pattern.compile("-----BEGIN ([A-Z ]+)-----([^-]*)-----END \\1-----");
    private static final int SEQUENCE = 0x30;
    private static final int OCTET_STRING = 0x04;

    private SecretFile() {}

    /** Returns the text of a small file, without a byte order mark. */
    public static String text(Path file) throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            return new String(in.readNBytes(MAX_BYTES), UTF_8).replace("\uFEFF", "");
        } catch (NoSuchFileException e) {
            throw new IOException(file + ": there is no such file", e);
        } catch (AccessDeniedException e) {
            throw new IOException(file + ": permission denied", e);
        } catch (IOException e) {
            throw new IOException(file + ": " + e.getMessage(), e);
        }
    }

    /** Returns the value of an Authorization header with the token in a file. */
    public static String bearer(Path file) throws IOException {
        String token = text(file).strip();
        if (!token.matches("[!-~]+")) {
            throw new IOException(file + " must contain one token and nothing else");
        }
        return "Bearer " + token;
    }

    /** Returns all certificates of a file, at least one. */
    static List<X509Certificate> certificates(Path file) throws IOException {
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
     * Returns the private key of a certificate. The file may be in the form of PKCS #8, PKCS #1 or
     * SEC 1.
     */
    static PrivateKey key(Path file, X509Certificate certificate) throws IOException {
        MatchResult block =
                blocks(file, "(RSA |EC )?PRIVATE KEY", "unencrypted private key").get(0);
        PublicKey certified = certificate.getPublicKey();
        try {
            byte[] pkcs8 =
                    block.group(1).equals("PRIVATE KEY")
                            ? content(block)
                            : toPkcs8(content(block), certified);
            PrivateKey key =
                    KeyFactory.getInstance(certified.getAlgorithm())
                            .generatePrivate(new PKCS8EncodedKeySpec(pkcs8));
            requirePair(key, certified);
            return key;
        } catch (GeneralSecurityException | IllegalArgumentException e) {
            throw new IOException(
                    "%s is not the RSA or EC key of the certificate %s"
                            .formatted(file, certificate.getSubjectX500Principal()),
                    e);
        }
    }

    private static List<MatchResult> blocks(Path file, String label, String what)
            throws IOException {
        List<MatchResult> blocks =
                BLOCK.matcher(text(file))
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

    private static void requirePair(PrivateKey key, PublicKey certified)
            throws GeneralSecurityException {
        Signature signature =
                Signature.getInstance(
                        key.getAlgorithm().equals("RSA") ? "SHA256withRSA" : "SHA256withECDSA");
        signature.initSign(key);
        byte[] signed = signature.sign();
        signature.initVerify(certified);
        if (!signature.verify(signed)) {
            throw new SignatureException("the keys are no pair");
        }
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

// SPDX-License-Identifier: Apache-2.0
package io.taffrail.node.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.google.common.base.Throwables;
import io.taffrail.api.transport.TlsIdentity;
import io.taffrail.broker.security.CertificateMapping;
import io.taffrail.client.ClientSettings;
import io.taffrail.client.Credentials;
import io.taffrail.client.TaffrailClient;
import io.taffrail.node.Command;
import io.taffrail.testsupport.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Reads certificates and keys as openssl writes them. */
@Tag("tools")
class CertificateFilesTest {
    private static final String EC = "ecparam -genkey -name prime256v1";

    @TempDir private Path folder;

    private void issue(String keyCommand, String subject) throws IOException {
        Command.of("openssl", "version").runToInstall();
        Command.of(
                        "sh",
                        "-ec",
                        "openssl %s > key; openssl req -x509 -key key -subj '%s' -addext subjectAltName=DNS:a.example,DNS:b.example,URI:spiffe://shop/billing > pem"
                                .formatted(keyCommand, subject))
                .in(folder)
                .run()
                .requireDone();
    }

    private TlsIdentity read() throws IOException {
        return TlsIdentity.read(folder.resolve("pem"), folder.resolve("key"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                EC,
                "ecparam -genkey -name secp521r1",
                "genrsa 2048",
                "genrsa -traditional 2048"
            })
    void readsEachFormOfKeyAlsoFromOneFileSavedOnWindows(String keyCommand) throws IOException {
        issue(keyCommand, "/CN=a");
        String both =
                "\uFEFF"
                        + Files.readString(folder.resolve("key"))
                        + "Bag Attributes\n"
                        + Files.readString(folder.resolve("pem"));
        Path file = Files.writeString(folder.resolve("both"), both.replace("\n", "\r\n"));

        assertThat(TlsIdentity.read(file, file).chain()).hasSize(1).isEqualTo(read().chain());
    }

    @Test
    void namesAKeyOfAnotherCertificate() throws IOException {
        issue(EC, "/CN=a");
        Command.of("sh", "-c", "openssl " + EC + " > key").in(folder).run().requireDone();

        assertThatThrownBy(this::read)
                .hasMessageEndingWith("key is not the RSA or EC key of the certificate CN=a");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "/O=shop/CN=alice | cn | cert:alice",
                "/O=shop/CN=alice | subject | cert:CN=alice,O=shop",
                "/CN=alice | uri:spiffe://shop/(.*) cn | cert:billing",
                "/CN=alice | uri:spiffe://bank/(.*) cn | cert:alice",
                "/CN=alice | dns:b.* | cert:b.example",
                "/CN=alice | dns:example |",
                "/CN=alice | email |",
                "/CN=admin/CN=alice | cn |",
                "/O=x,CN=admin | cn |"
            })
    void mapsACertificateToItsPrincipal(String subject, String rules, String principal)
            throws IOException {
        issue(EC, subject);

        assertThat(CertificateMapping.parse(rules).principalOf(read().chain()[0]))
                .isEqualTo(Optional.ofNullable(principal));
    }

    private void assertRefused(String cause, Issued key, Issued... chain) throws IOException {
        Path file = key.writeWithChain(folder.resolve("both"), chain);
        assertThatThrownBy(() -> TlsIdentity.read(file, file))
                .hasMessageContainingAll(file.toString(), cause);
    }

    @Test
    void namesWhatIsWrongWithAChain() throws Exception {
        Issued root = Issued.named("root").authority().selfSigned();
        Issued middle = Issued.named("middle").authority().by(root);
        Issued leaf = Issued.named("leaf").by(middle);

        assertRefused("CN=root twice", leaf, leaf, middle, root, root);
        assertRefused("CN=leaf must come first", leaf, middle, leaf);
        assertRefused("followed by its issuer CN=middle", leaf, leaf, root, middle);
    }

    @Test
    void namesAnUnsupportedAlgorithm() throws Exception {
        Issued root = Issued.named("root").selfSigned();
        Issued edwards = Issued.named("a").curve("Ed25519").by(root);

        assertRefused("has a key of the type Ed", edwards, edwards);
        assertRefused("is damaged, or is no EC key", edwards, root);
    }

    @Test
    void readsPkcs8UnderTheLabelOfAnotherForm() throws Exception {
        Path file = Issued.named("a").selfSigned().write(folder.resolve("both"));
        Files.writeString(file, Files.readString(file).replace("PRIVATE KEY", "EC PRIVATE KEY"));

        assertThat(TlsIdentity.read(file, file).chain()).hasSize(1);
    }

    private static void connect(Credentials credentials) {
        TaffrailClient.connect(
                        ClientSettings.of(FreePorts.next().toString()).withCredentials(credentials))
                .close();
    }

    @Test
    void clientNamesACertificateThatIsOnlyForServers() throws Exception {
        Path file = Issued.named("a").onlyForServers().selfSigned().write(folder.resolve("both"));

        assertThatThrownBy(() -> connect(Credentials.NONE.withCertificate(file, file)))
                .hasMessageContainingAll(file.toString(), "clientAuth");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 100}) // the second is too long for the name of a file
    void clientDoesNotRepeatASecretThatWasGivenAsAPath(int length) {
        Path token = Path.of("eyJhbGciOiJFUzI1NiJ9.eyJzdWIiOiJhIn0." + "c2VjcmV0".repeat(length));
        Path key = Path.of("-----BEGIN PRIVATE KEY-----\n" + "c2VjcmV0".repeat(length));

        for (Credentials wrong :
                List.of(
                        Credentials.NONE.withTokenFile(token),
                        Credentials.NONE.withCertificate(key, key))) {
            assertThat(Throwables.getStackTraceAsString(catchThrowable(() -> connect(wrong))))
                    .doesNotContain("c2VjcmV0")
                    .contains("in place of a path");
        }
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.api.transport.TlsIdentity;
import io.taffrail.broker.node.config.NodeConfig;
import io.taffrail.cli.Cli;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.cert.X509Certificate;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class SecurityCommandTest {
    @TempDir private Path folder;

    private Cli.Result init(String hosts) {
        return Cli.run("security", "init", "--hosts", hosts, "--out", folder);
    }

    private X509Certificate certificate(String name) throws IOException {
        return TlsIdentity.read(folder.resolve(name + ".pem"), folder.resolve(name + ".key"))
                .chain()[0];
    }

    private List<Object> hostsOf(String name) throws Exception {
        return certificate(name).getSubjectAlternativeNames().stream()
                .<Object>map(each -> each.get(1))
                .toList();
    }

    @Test
    void eachNodeStartsWithThePrintedOptionsFromAnyFolder() throws Exception {
        List<String> hosts = List.of("a.example", "b.example", "10.0.0.3", "d.example");
        List<String> starts =
                init(String.join(",", hosts)).lines().stream()
                        .filter(line -> line.contains("taffrail server"))
                        .toList();

        assertThat(starts).hasSameSizeAs(hosts);
        for (int id = 0; id < hosts.size(); id++) {
            List<String> sets =
                    Pattern.compile("--set (\\S+)")
                            .matcher(starts.get(id))
                            .results()
                            .map(found -> found.group(1))
                            .toList();
            NodeConfig config =
                    NodeConfig.load(Optional.of(folder.resolve("node.yaml")), Map.of(), sets);
            assertThat(config.toString()).contains(folder.resolve("node.pem").toString());
            assertThat(config.listen().toString()).contains(hosts.get(id) + ":9650");
        }
        assertThat(hostsOf("node")).containsAll(hosts);
    }

    @Test
    void onlyTheOwnerReadsKeysAndNothingIsOverwritten() throws IOException {
        assertThat(init("localhost").exitCode()).isZero();
        for (String name : List.of("ca", "node", "admin")) {
            assertThat(Files.getPosixFilePermissions(folder.resolve(name + ".key")))
                    .isEqualTo(PosixFilePermissions.fromString("rw-------"));
        }
        X509Certificate node = certificate("node");
        Files.delete(folder.resolve("ca.pem"));

        assertThat(init("localhost").err()).contains("ca.key exists, and nothing was written");
        assertThat(folder.resolve("ca.pem")).doesNotExist();
        assertThat(certificate("node")).isEqualTo(node);
    }

    /** The bytes around the secret are those of ring's own template for P-256. */
    @Test
    void keysHaveTheirPublicPartAsRingNeedsIt() throws IOException {
        assertThat(init("localhost").exitCode()).isZero();
        for (String name : List.of("ca", "node", "admin")) {
            String text = Files.readString(folder.resolve(name + ".key"));
            byte[] key = Base64.getMimeDecoder().decode(text.replaceAll("-----.*-----", ""));
            byte[] certified = certificate(name).getPublicKey().getEncoded();

            assertThat(HexFormat.of().formatHex(key))
                    .matches(
                            "308187020100301306072a8648ce3d020106082a8648ce3d030107046d306b0201010420"
                                    + "[0-9a-f]{64}a144034200"
                                    + HexFormat.of()
                                            .formatHex(
                                                    certified,
                                                    certified.length - 65,
                                                    certified.length));
        }
    }

    @Test
    void aRenewalKeepsTheKeysAndHostsAndAddsOne() throws Exception {
        assertThat(init("a.example").exitCode()).isZero();
        assertThat(
                        Cli.run("security", "issue", "alice", "--dir", folder, "--valid-for=1d")
                                .exitCode())
                .isZero();
        X509Certificate before = certificate("alice");

        assertThat(Cli.run("security", "renew", "--dir", folder, "--add-hosts=b.example").out())
                .contains("admin.pem, alice.pem, node.pem");

        assertThat(hostsOf("node")).contains("a.example", "b.example");
        assertThat(certificate("alice").getPublicKey()).isEqualTo(before.getPublicKey());
        assertThat(certificate("alice").getNotAfter()).isAfter(before.getNotAfter());
        certificate("alice").verify(certificate("ca").getPublicKey());
    }

    @ParameterizedTest
    @ValueSource(strings = {"admin", "node", "alice"})
    void oneCommandReplacesAKeyThatExistsOrIsLost(String name) throws Exception {
        assertThat(init("a.example").exitCode()).isZero();
        assertThat(Cli.run("security", "issue", "alice", "--dir", folder).exitCode()).isZero();
        X509Certificate before = certificate(name);
        assertThat(Cli.run("security", "issue", name, "--dir", folder).err()).contains("--replace");
        assertThat(certificate(name)).isEqualTo(before);

        assertThat(replace(name).out()).contains("the former key stays valid");
        X509Certificate second = certificate(name);
        Files.delete(folder.resolve(name + ".key"));
        assertThat(replace(name).exitCode()).isZero();

        X509Certificate third = certificate(name);
        third.verify(certificate("ca").getPublicKey());
        assertThat(List.of(before, second, third))
                .map(X509Certificate::getPublicKey)
                .doesNotHaveDuplicates();
        assertThat(third.getSubjectX500Principal()).isEqualTo(before.getSubjectX500Principal());
        assertThat(third.getExtendedKeyUsage()).isEqualTo(before.getExtendedKeyUsage());
        assertThat(String.valueOf(third.getSubjectAlternativeNames()))
                .isEqualTo(String.valueOf(before.getSubjectAlternativeNames()));
    }

    private Cli.Result replace(String name) {
        return Cli.run("security", "issue", name, "--replace", "--dir", folder);
    }

    @Test
    void aKeyThatCannotBeReplacedHereNamesTheWay() throws IOException {
        assertThat(init("a.example").exitCode()).isZero();
        assertThat(replace("CA").err()).contains("#replace-the-ca");
        Files.delete(folder.resolve("node.pem"));
        assertThat(replace("node").err()).contains("copy it from a node");
        Files.delete(folder.resolve("ca.key"));
        assertThat(replace("admin").err()).contains("#replace-the-ca");
    }

    @Test
    void worksWhileTwoCasAreTrustedAndNamesACertificateOfTheOther(@TempDir Path other)
            throws IOException {
        assertThat(init("localhost").exitCode()).isZero();
        assertThat(Cli.run("security", "init", "--hosts=localhost", "--out", other).exitCode())
                .isZero();
        Files.writeString(
                folder.resolve("ca.pem"),
                Files.readString(other.resolve("ca.pem"))
                        + Files.readString(folder.resolve("ca.pem")));
        Files.copy(other.resolve("admin.pem"), folder.resolve("former.pem"));

        Cli.Result renewal = Cli.run("security", "renew", "--dir", folder);

        assertThat(renewal.out()).contains("admin.pem, node.pem");
        assertThat(renewal.err()).contains("former.pem is from another CA");
    }

    @ParameterizedTest
    @ValueSource(strings = {"a.example:9650", "0.0.0.0", "a,a", "a b", "*.example", "10.0.0.256"})
    void aHostThatNoClientCouldUseIsRefused(String hosts) {
        assertThat(init(hosts).err()).contains("--hosts has");
        assertThat(folder).isEmptyDirectory();
    }

    @ParameterizedTest
    @ValueSource(strings = {"node", "admin", "../a", "a,CN=node"})
    void noClientGetsAPrivilegedNameOrAnotherFolder(String name) {
        assertThat(Cli.run("security", "issue", name, "--dir", folder).exitCode()).isEqualTo(2);
    }
}

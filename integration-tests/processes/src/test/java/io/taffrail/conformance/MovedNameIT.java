// SPDX-License-Identifier: Apache-2.0
package io.taffrail.conformance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.taffrail.cluster.ClusterNode;
import io.taffrail.model.HostPort;
import io.taffrail.node.Command;
import io.taffrail.testsupport.FreePorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Gives the only address of each client package another IP address, as a new pod gets one. Each
 * adapter has a file {@code /etc/hosts} of its own. KubernetesIT does the same to the Java client.
 */
@Tag("soak")
@Timeout(900)
class MovedNameIT {
    private static final String NAME = "broker.test";
    private static final List<String> ISOLATED = List.of("unshare", "--map-root-user", "--mount");

    @TempDir private Path folder;

    @Test
    void allPackagesFollowANameToItsNewAddress() throws Exception {
        assumeTrue(
                Command.of("sh", "-c", String.join(" ", ISOLATED) + " true").run().exitCode() == 0,
                "this needs a mount namespace of Linux");
        try (Stage stage = new Stage(folder)) {
            stage.cutOffClients(); // otherwise a producer would use the leader's own address
            for (Toolchain toolchain : Toolchain.values()) {
                for (Library library :
                        toolchain.install(
                                Files.createDirectory(folder.resolve(toolchain.name())))) {
                    follow(library, stage);
                }
            }
        }
    }

    @SuppressWarnings("try") // the proxies only need to be open
    private void follow(Library library, Stage stage) throws Exception {
        Path hosts = Files.writeString(folder.resolve("hosts"), "127.0.0.2 " + NAME + "\n");
        int port = FreePorts.next().port();
        ClusterNode node = stage.cluster().node(0);
        List<String> values = Run.numbered("v", 20);
        stage.judge().create(library.name(), 1);
        try (Adapter adapter = withHosts(library, hosts).start();
                AutoCloseable unusedNew = node.alsoAt(new HostPort("127.0.0.3", port))) {
            Client client = new Client(adapter, "moved", library.name());
            Member member;
            try (AutoCloseable unusedOld = node.alsoAt(new HostPort("127.0.0.2", port))) {
                client.call("connect", "bootstrap", NAME + ":" + port, "options", Json.of());
                member = client.join();
                client.send(Client.keyed(values.subList(0, 10)));
                member.awaitDone(10);
                Files.writeString(hosts, "127.0.0.3 " + NAME + "\n");
            }

            client.send(Client.keyed(values.subList(10, 20)));

            member.awaitDone(20);
            assertThat(member.done())
                    .as(library.name())
                    .containsAll(stage.judge().all(library.name()));
            ProducerCases.assertOnceAndInOrder(stage.judge(), library.name(), values);
        }
    }

    private static Library withHosts(Library library, Path hosts) {
        List<String> command = new ArrayList<>(ISOLATED);
        command.addAll(
                List.of(
                        "sh",
                        "-ec",
                        "mount --bind \"$0\" /etc/hosts; exec \"$@\"",
                        hosts.toString()));
        command.addAll(library.command());
        return new Library(library.name(), library.codecs(), command, library.environment());
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.taffrail.node.commands;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.taffrail.client.TaffrailClient;
import io.taffrail.client.TaffrailException;
import io.taffrail.model.access.AccessChange;
import io.taffrail.model.access.AccessRule;
import io.taffrail.model.access.NamePattern;
import io.taffrail.model.access.Quota;
import io.taffrail.node.NodeProcess;
import io.taffrail.node.SharedNode;
import io.taffrail.node.Taffrail;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests input that only a real node can judge. */
@ExtendWith(SharedNode.class)
@Tag("processes")
class CommandInputIT {
    @TempDir Path folder;

    @Test
    void brokerRefusesToAddButNotToRemoveWhatCannotMatch(NodeProcess node) throws IOException {
        AccessRule list = AccessRule.parse("cert:a", "read", "topic:a,b");
        AccessRule tooLong = AccessRule.parse("cert:a", "read", "group:" + "g".repeat(256));
        Quota unnamed = new Quota(NamePattern.parse("cert:"), 1, 1, 1);
        try (TaffrailClient client = TaffrailClient.connect(node.api().toString())) {
            for (AccessChange change :
                    List.of(
                            AccessChange.add(list),
                            AccessChange.add(tooLong),
                            AccessChange.set(unnamed))) {
                assertThatThrownBy(() -> TaffrailClient.await(client.admin().alterAccess(change)))
                        .isInstanceOf(TaffrailException.class)
                        .hasMessageContaining("can match");
            }
        }
        Taffrail taffrail = new Taffrail(folder, node.api());
        assertThat(taffrail.runHere("acl", "remove", "cert:a", "read", "topic:a,\nb").err())
                .contains("there is no rule");
        assertThat(taffrail.runHere("quota", "remove", "cert:").err())
                .contains("there is no quota");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "cert:a,cert:b | topic:t | true",
                "cert:a | group:*-prod | true",
                "cert: a | topic:t | true",
                "cert:a | group:a,b | true",
                "cert:CN=a,O=b | topic:.* | true",
                "cert:CN=a,O=b | topic:a.* | false"
            })
    void commandWarnsOfANameThatIsTakenLiterally(
            String principal, String resource, boolean warns, NodeProcess node) throws IOException {
        Taffrail taffrail = new Taffrail(folder, node.api());

        String said =
                taffrail.runHere("acl", "add", principal, "read", resource).requireDone().err();
        taffrail.runHere("acl", "remove", principal, "read", resource).requireDone();

        assertThat(said.contains("is taken literally")).as(said).isEqualTo(warns);
    }

    @Test
    void commandsWarnThatANodeWithoutTlsEnforcesNothing(NodeProcess node) throws IOException {
        Taffrail taffrail = new Taffrail(folder, node.api());
        Path file =
                Files.writeString(
                        folder.resolve("quotas.yaml"), "quotas: {'cert:idle': {requests: 5}}");

        for (String command :
                List.of(
                        "acl|add|cert:idle|read|topic:t",
                        "acl|list",
                        "acl|whoami",
                        "acl|remove|cert:idle|read|topic:t",
                        "apply|" + file,
                        "quota|set|cert:idle|--requests|9",
                        "quota|list",
                        "quota|remove|cert:idle")) {
            assertThat(taffrail.runHere(command.split("\\|", -1)).requireDone().err())
                    .as(command)
                    .containsOnlyOnce("does not enforce TLS");
        }
    }

    @Test
    void consumeNotesThatAGroupKeepsItsPosition(NodeProcess node) throws IOException {
        Taffrail taffrail = new Taffrail(folder, node.api());
        taffrail.runHere("topic", "create", "kept-start", "--partitions", "1").requireDone();
        taffrail.runHere("produce", "kept-start", "--message", "a").requireDone();
        String[] consume = {
            "consume", "kept-start", "--group=kept-start", "--from=earliest", "--until-end"
        };

        assertThat(taffrail.runHere(consume).requireDone().err()).doesNotContain("--from");
        assertThat(taffrail.runHere(consume).requireDone().err())
                .contains("--from applies only to its first start")
                .doesNotContain("warning");
    }

    @Test
    void applyRepeatsAQueueWithAStartWithoutAWarning(NodeProcess node) throws IOException {
        Taffrail taffrail = new Taffrail(folder, node.api());
        taffrail.runHere("topic", "create", "late-start", "--partitions", "1").requireDone();
        Path file =
                Files.writeString(
                        folder.resolve("queues.yaml"),
                        "queues: {late-start: {topic: late-start, from: latest}}");
        taffrail.runHere("apply", file.toString()).requireDone();

        assertThat(taffrail.runHere("apply", file.toString()).requireDone().err())
                .contains("nothing to change")
                .doesNotContain("warning");
    }
}

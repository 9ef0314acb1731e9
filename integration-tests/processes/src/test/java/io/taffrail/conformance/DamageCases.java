// SPDX-License-Identifier: Apache-2.0
package io.taffrail.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.taffrail.api.v1.PartitionDescription;
import io.taffrail.testsupport.EntryDamage;
import io.taffrail.workload.Deadline;
import java.util.List;

/** Cases in which a bit changes on the leader's disk. */
record DamageCases(Run run) {
    @Case(alone = true)
    void aMemberGetsADamagedRecordFromAnotherReplica() throws Exception {
        // Another broker would read its own replica, and not meet the damage.
        Client client = run.beginAtLeader();
        List<JsonNode> written = writeAndDamageTheSecond();
        Member member = client.join();
        member.awaitDone(written.size());
        assertThat(member.done()).isEqualTo(written);
        Deadline.require(
                "the replica is repaired",
                () -> partition().getLeaderEpoch() > 0 && partition().getIsrCount() == 3);
    }

    @Case(alone = true)
    void aMemberStopsAtTheDamageOfTheOnlyReplica() throws Exception {
        run.judge().createWithOneReplica(run.name());
        List<JsonNode> written = writeAndDamageTheSecond();
        Member member = run.connect().join();
        assertThat(member.failure()).isEqualTo("CORRUPT_LOG");
        assertThat(member.done()).isEqualTo(written.subList(0, 1));
    }

    /** Writes batches that are large enough to be sent from their file. */
    private List<JsonNode> writeAndDamageTheSecond() throws Exception {
        for (String value : Run.numbered("x".repeat(70_000), 3)) {
            run.judge().append(run.name(), 0, List.of(value));
        }
        List<JsonNode> written = run.judge().all(run.name());
        EntryDamage.VALUE.inNode(
                run.stage().cluster().node(partition().getLeaderId()).data(), run.name(), 1);
        return written;
    }

    private PartitionDescription partition() throws Exception {
        return run.judge().describe(run.name()).getPartitions(0);
    }
}

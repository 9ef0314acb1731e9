// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.security;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Message;
import com.google.rpc.Status;
import io.taffrail.api.StatusTranslator;
import io.taffrail.api.v1.ChangeTasksResponse;
import io.taffrail.api.v1.CommitResponse;
import io.taffrail.api.v1.CreateTopicRequest;
import io.taffrail.api.v1.DeleteRecordsResponse;
import io.taffrail.api.v1.DeleteRecordsResult;
import io.taffrail.api.v1.ElectLeadersRequest;
import io.taffrail.api.v1.ElectLeadersResponse;
import io.taffrail.api.v1.ElectLeadersResult;
import io.taffrail.api.v1.ReassignPartitionsResponse;
import io.taffrail.api.v1.ReassignmentResult;
import io.taffrail.api.v1.ReplicaAssignment;
import io.taffrail.api.v1.ResetGroupOffsetsResponse;
import io.taffrail.api.v1.ResetResult;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests the parts of the audit log that need no node. */
class AuditPartsTest {
    @Test
    void aLongValueHidesNoOtherField() {
        AuditedRequest copy =
                AuditedRequest.whole(
                        CreateTopicRequest.newBuilder()
                                .setTopic("a")
                                .putConfigs("flush", "\1".repeat(100_000))
                                .addAssignments(
                                        ReplicaAssignment.newBuilder()
                                                .addAllBrokerIds(Collections.nCopies(100_000, 1)))
                                .setValidateOnly(true)
                                .build());

        assertThat(copy.shortened()).isTrue();
        assertThat(copy.parts())
                .toIterable()
                .singleElement()
                .asString()
                .hasSizeLessThan(6_000)
                .startsWith("topic: \"a\" configs {")
                .endsWith("validate_only: true");
    }

    @Test
    void anEmptyRequestAndAnUnknownEnumValueHaveALine() {
        ElectLeadersRequest.Builder request = ElectLeadersRequest.newBuilder();

        assertThat(AuditedRequest.whole(request.build()).parts()).toIterable().containsExactly("");
        assertThat(AuditedRequest.whole(request.setElectionTypeValue(77).build()).parts().next())
                .contains("77");
    }

    @Test
    void readsTheFailedItemsOfEveryChange() {
        Status why = StatusTranslator.toStatus(LogFailure.of(LogError.OVERLOADED, "busy"));

        assertThat(
                        List.<Message>of(
                                CommitResponse.newBuilder().addResults(why).build(),
                                DeleteRecordsResponse.newBuilder()
                                        .addResults(DeleteRecordsResult.newBuilder().setError(why))
                                        .build(),
                                ElectLeadersResponse.newBuilder()
                                        .addResults(ElectLeadersResult.newBuilder().setError(why))
                                        .build(),
                                ReassignPartitionsResponse.newBuilder()
                                        .addResults(ReassignmentResult.newBuilder().setError(why))
                                        .build(),
                                ResetGroupOffsetsResponse.newBuilder()
                                        .addResults(ResetResult.newBuilder().setError(why))
                                        .build()))
                .extracting(response ->
                        ItemResultSummary.of(response).orElseThrow().failures().toString())
                .containsOnly("{OVERLOADED=1}");
    }

    @Test
    void countsTheJobsThatStayUnchanged() {
        ChangeTasksResponse.Builder response = ChangeTasksResponse.newBuilder();
        response.addResultsBuilder().setChanged(true);
        response.addResultsBuilder();

        assertThat(ItemResultSummary.of(response.build()).orElseThrow().failures())
                .isEqualTo(Map.of("UNCHANGED", 1));
    }

    @Test
    void onePrincipalCannotFillTheBacklog() {
        AuditBacklog backlog = new AuditBacklog(400);

        assertThat(
                        Stream.of("a", "a", "b", "c", "d", "e")
                                .filter(each -> backlog.tryAdd(each, 100)))
                .containsExactly("a", "b", "c", "d");
        backlog.remove("a", 100);
        assertThat(backlog.tryAdd("a", 100)).isTrue();
    }
}

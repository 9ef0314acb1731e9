// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.admin.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.api.internal.v1.ChangeQuorumResponse;
import io.taffrail.api.v1.TransferControllerLeadershipRequest;
import io.taffrail.broker.testing.FakeActiveController;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests transfers between two controllers that each get a request twice, as after NOT_CONTROLLER.
 */
final class QuorumMethodsTest {
    private final FakeActiveController controller = new FakeActiveController();
    private final QuorumMethods methods = new QuorumMethods(controller);
    private int leaderId;

    @BeforeEach
    void repeatEachRequest() {
        controller.onChangeQuorum(request -> {
            transfer(request.getTransferLeadership());
            return ChangeQuorumResponse.newBuilder()
                    .setLeaderId(transfer(request.getTransferLeadership()))
                    .build();
        });
    }

    private int transfer(TransferControllerLeadershipRequest request) {
        int successorId = request.hasNodeId() ? request.getNodeId() : 1 - leaderId;
        if (!request.getValidateOnly()) {
            leaderId = successorId;
        }
        return successorId;
    }

    @Test
    void aRepeatedTransferDoesNotReturnLeadership() {
        var response = methods.transfer(TransferControllerLeadershipRequest.getDefaultInstance());

        assertThat(response.join().getLeaderId()).isEqualTo(1);
        assertThat(leaderId).isEqualTo(1);
    }

    @Test
    void aDryRunOnlyNamesTheSuccessor() {
        var response =
                methods.transfer(
                        TransferControllerLeadershipRequest.newBuilder()
                                .setValidateOnly(true)
                                .build());

        assertThat(response.join().getLeaderId()).isEqualTo(1);
        assertThat(leaderId).isZero();
    }
}

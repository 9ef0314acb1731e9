// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.convert;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.kafka.group.KafkaGroupError;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.access.Operation;
import io.taffrail.model.access.Permission;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

class KafkaErrorsTest {
    private static Errors withoutPermission(Permission missing) {
        return KafkaErrors.ofGroup(
                LogFailure.of(LogError.ACCESS_DENIED, "denied").with("permission", missing));
    }

    @Test
    void aCommitThatMayPassLaterKeepsTheClientAtItsCoordinator() {
        assertThat(KafkaErrors.ofCommit(KafkaGroupError.COORDINATOR_NOT_AVAILABLE))
                .isEqualTo(Errors.COORDINATOR_LOAD_IN_PROGRESS);
        assertThat(KafkaErrors.ofCommit(KafkaGroupError.NOT_COORDINATOR))
                .isEqualTo(Errors.NOT_COORDINATOR);
    }

    @Test
    void aClientThatDoesNotWaitGetsNoErrorThatItWouldTakeForASuccess() {
        short timedOut = Errors.REQUEST_TIMED_OUT.code();

        assertThat(KafkaErrors.heeded(timedOut, 0)).isEqualTo(Errors.NOT_CONTROLLER.code());
        assertThat(KafkaErrors.heeded(timedOut, 1)).isEqualTo(timedOut);
    }

    @Test
    void namesTheKindOfAMissingPermissionWhateverTheGroupIsCalled() {
        assertThat(withoutPermission(Permission.onTopic(Operation.READ, "orders")))
                .isEqualTo(Errors.TOPIC_AUTHORIZATION_FAILED);
        assertThat(withoutPermission(Permission.onGroup(Operation.READ, "readers of topic:orders")))
                .isEqualTo(Errors.GROUP_AUTHORIZATION_FAILED);
    }
}

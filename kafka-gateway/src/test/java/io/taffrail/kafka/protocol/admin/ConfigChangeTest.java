// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.api.v1.ConfigEntry;
import io.taffrail.api.v1.TopicDescription;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.RefusedException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class ConfigChangeTest {
    private static final Map<String, String> KAFKAS_DEFAULTS =
            Map.of(
                    "remote.storage.enable",
                    "false",
                    "local.retention.ms",
                    "-2",
                    "local.retention.bytes",
                    "-2");

    private static CompletableFuture<Map<String, String>> sent(Map<String, String> settings)
            throws RefusedException {
        ConfigChange change = new ConfigChange();
        for (var setting : settings.entrySet()) {
            change.set(setting.getKey(), setting.getValue());
        }
        return change.send(CompletableFuture::completedFuture);
    }

    @Test
    void passesOnTheSettingsOfTiers() throws RefusedException {
        assertThat(sent(KAFKAS_DEFAULTS).join()).isEqualTo(KAFKAS_DEFAULTS);
    }

    @Test
    void refusesToPauseTheUploadsOfATieredTopic() throws RefusedException {
        assertThat(sent(Map.of("remote.log.copy.disable", "true"))).isCompleted();
        assertThat(sent(Map.of("remote.log.copy.disable", "true", "remote.storage.enable", "true")))
                .isCompletedExceptionally();
    }

    /** Returns the values of max.message.bytes that a broker gets if it refuses the first. */
    private static List<String> attemptsAfter(LogFailure refusal) throws RefusedException {
        ConfigChange change = new ConfigChange();
        change.set("max.message.bytes", "9000000");
        List<String> attempts = new ArrayList<>();
        var _ =
                change.send(settings -> {
                    attempts.add(settings.get("max.message.bytes"));
                    return CompletableFuture.failedFuture(new RefusedException(refusal));
                });
        return attempts;
    }

    @Test
    void lowersMaxMessageBytesToTheBrokersLimitWhateverItsMessageSays() throws RefusedException {
        LogFailure refusal = LogFailure.of(LogError.INVALID_CONFIG, "too large").inField("configs");

        assertThat(attemptsAfter(refusal.with("limit", 4096))).containsExactly("9000000", "4096");
        assertThat(attemptsAfter(refusal)).containsExactly("9000000");
    }

    @Test
    void takesNoOtherLimitForThatOfMessages() throws RefusedException {
        LogFailure refusal =
                LogFailure.of(LogError.TOO_MANY_REPLICAS, "too many").with("limit", 4096);

        assertThat(attemptsAfter(refusal)).containsExactly("9000000");
    }

    @Test
    void aSettingIsNotRemovedInFavorOfADefaultThatTheClientCannotSee() {
        ConfigEntry.Builder retention = ConfigEntry.newBuilder().setName("retention.ms");
        TopicDescription ofNewTopic =
                TopicDescription.newBuilder().addConfigs(retention.setValue("-1")).build();

        assertThat(
                        ConfigChange.problemWithDefaults(
                                List.of(retention.setInheritedValue("-1").build()), ofNewTopic))
                .isEmpty();
        assertThat(
                        ConfigChange.problemWithDefaults(
                                        List.of(retention.setInheritedValue("1000").build()),
                                        ofNewTopic)
                                .orElseThrow())
                .contains("retention.ms", "1000", "-1");
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.taffrail.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.api.v1.Position;
import io.taffrail.model.LogPosition;
import java.util.OptionalInt;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Test;

class PositionTranslatorTest {
    @Property
    void comesBack(@ForAll long offset, @ForAll int leaderEpoch) {
        LogPosition position = new LogPosition(offset, OptionalInt.of(leaderEpoch));

        assertThat(PositionTranslator.toModel(PositionTranslator.toProto(position)))
                .isEqualTo(position);
    }

    @Test
    void epochZeroIsAnEpoch() {
        assertThat(
                        PositionTranslator.toProto(new LogPosition(3, OptionalInt.of(0)))
                                .hasLeaderEpoch())
                .isTrue();
    }

    @Test
    void anUnknownEpochStaysUnknown() {
        Position position = Position.newBuilder().setOffset(3).build();

        assertThat(PositionTranslator.toModel(position).leaderEpoch()).isEmpty();
        assertThat(PositionTranslator.toProto(PositionTranslator.toModel(position)))
                .isEqualTo(position);
    }
}

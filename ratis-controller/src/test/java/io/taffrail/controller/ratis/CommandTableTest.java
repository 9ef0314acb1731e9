// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import io.taffrail.api.internal.v1.ControllerCommand;
import io.taffrail.api.internal.v1.ControllerCommand.CommandCase;
import io.taffrail.controller.decide.MetadataCommand;
import io.taffrail.controller.ratis.CommandTable.Row;
import java.util.EnumSet;
import org.junit.jupiter.api.Test;

class CommandTableTest {
    @Test
    void everyCommandHasOneRow() {
        assertThat(CommandTable.rows())
                .<Class<?>>map(Row::command)
                .containsExactlyInAnyOrder(MetadataCommand.class.getPermittedSubclasses());
    }

    @Test
    void everyMessageOfAnEntryHasOneRow() {
        assertThat(CommandTable.rows())
                .map(Row::field)
                .containsExactlyInAnyOrderElementsOf(
                        EnumSet.complementOf(EnumSet.of(CommandCase.COMMAND_NOT_SET)));
    }

    @Test
    void aCommandOfALaterVersionHasNoRow() {
        UnknownFieldSet.Field message =
                UnknownFieldSet.Field.newBuilder().addLengthDelimited(ByteString.EMPTY).build();
        ControllerCommand entry =
                ControllerCommand.newBuilder()
                        .setTimeMs(42)
                        .setUnknownFields(
                                UnknownFieldSet.newBuilder().addField(999, message).build())
                        .build();
        assertThat(CommandTable.of(entry)).isEmpty();
    }
}

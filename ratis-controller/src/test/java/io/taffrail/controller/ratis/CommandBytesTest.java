// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.controller.decide.MetadataCommand;
import io.taffrail.controller.placement.MeasuredSizes;
import io.taffrail.controller.ratis.CommandCodec.Stamped;
import io.taffrail.model.TopicId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests that the entries of the controllers' log keep their bytes. */
class CommandBytesTest {
    private static final Path RECORDED = Path.of("src/test/resources/commands.txt");
    private static final long TIME_MS = 1_700_000_000_000L;

    @Test
    void everyCommandHasASample() {
        assertThat(SampleCommands.ALL)
                .<Class<?>>map(MetadataCommand::getClass)
                .containsOnly(MetadataCommand.class.getPermittedSubclasses());
    }

    @Test
    void commandsAreWrittenAsRecorded() throws IOException {
        assertThat(SampleCommands.ALL)
                .map(CommandBytesTest::line)
                .containsExactlyElementsOf(recorded());
    }

    @Test
    void recordedEntriesAreRead() throws IOException {
        assertThat(recorded())
                .map(line -> ByteBuffer.wrap(HexFormat.of().parseHex(line.split(" ", -1)[1])))
                .map(entry -> CommandCodec.decode(entry).orElseThrow())
                .containsExactlyElementsOf(
                        SampleCommands.ALL.stream()
                                .map(command -> new Stamped(command, TIME_MS))
                                .toList());
    }

    @Test
    void aDrainKeepsItsSizes() {
        MeasuredSizes sizes =
                new MeasuredSizes(
                        Map.of(new TopicId(1, 2), Map.of(1, 0L, 3, 7L)),
                        Map.of(4, new MeasuredSizes.Disk(100, -5, 9)));
        MetadataCommand drain = new MetadataCommand.DrainBroker(7, 50, List.of(2), sizes);

        assertThat(
                        CommandCodec.decode(
                                ByteBuffer.wrap(CommandCodec.encode(drain, TIME_MS).toByteArray())))
                .contains(new Stamped(drain, TIME_MS));
    }

    private static String line(MetadataCommand command) {
        byte[] entry = CommandCodec.encode(command, TIME_MS).toByteArray();
        return command.getClass().getSimpleName() + " " + HexFormat.of().formatHex(entry);
    }

    private static List<String> recorded() throws IOException {
        return Files.readAllLines(RECORDED).stream().filter(line -> !line.startsWith("#")).toList();
    }
}

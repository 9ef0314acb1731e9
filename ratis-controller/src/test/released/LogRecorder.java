// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.ratis;

import com.google.protobuf.TextFormat;
import io.taffrail.api.MetadataTranslator;
import io.taffrail.api.internal.v1.ControllerCommand;
import io.taffrail.api.internal.v1.MetadataDelta;
import io.taffrail.controller.decide.ControllerState;
import io.taffrail.controller.decide.History;
import io.taffrail.controller.decide.RandomHistory;
import io.taffrail.model.cluster.MetadataVersion;
import java.io.BufferedOutputStream;
import java.io.DataOutputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.lang.reflect.AccessibleObject;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.nio.ByteBuffer;
import java.util.Random;

/**
 * Program that writes random logs of the controllers, as a released build encodes and decides them.
 * {@code ReleasedLogsTest} describes the file. {@code RecordingsIT} compiles this program against
 * each release and its tests, so it may use only what all of them have.
 *
 * <p>The commands come from the release's {@link RandomHistory}, and from {@link FurtherCommands}.
 * For each level of the release, some logs begin at that level and pass through all higher ones.
 */
public final class LogRecorder {
    private static final int LOGS = 10;
    private static final int STEPS = 1_000;

    private final DataOutputStream out;
    private final int maxLevel;

    private LogRecorder(DataOutputStream out, int maxLevel) {
        this.out = out;
        this.maxLevel = maxLevel;
    }

    /** Takes the release's highest feature level, and the file to write. */
    public static void main(String[] arguments) throws Exception {
        int maxLevel = Integer.parseInt(arguments[0]);
        try (DataOutputStream out =
                new DataOutputStream(
                        new BufferedOutputStream(new FileOutputStream(arguments[1])))) {
            LogRecorder recorder = new LogRecorder(out, maxLevel);
            for (int log = 0; log < LOGS; log++) {
                History history = recorder.generate(100 * maxLevel + log, 1 + log % maxLevel);
                int early = history.commands().size();
                new FurtherCommands(
                                history, new Random(log), maxLevel, text -> apply(history, text))
                        .finish();
                recorder.write(history, early);
            }
        }
    }

    private History generate(int number, int firstLevel) throws Exception {
        // With an even seed, a history begins at level 1.
        Object usual =
                open(RandomHistory.class.getDeclaredConstructor(long.class))
                        .newInstance(2L * number);
        History history =
                (History) open(RandomHistory.class.getDeclaredField("history")).get(usual);
        Method step = open(RandomHistory.class.getDeclaredMethod("step"));
        Random random = new Random(number);
        FurtherCommands further =
                new FurtherCommands(history, random, maxLevel, text -> apply(history, text));
        for (int level = firstLevel; level <= maxLevel; level++) {
            further.finalizeLevel(level);
            for (int left = STEPS / (maxLevel - firstLevel + 1); left > 0; left--) {
                if (random.nextInt(5) < 3) {
                    step(step, usual);
                } else {
                    further.step();
                }
            }
        }
        return history;
    }

    private static void step(Method step, Object usual) throws Exception {
        try {
            step.invoke(usual);
        } catch (InvocationTargetException e) {
            if (!(e.getCause() instanceof NumberFormatException)) { // see apply
                throw e;
            }
        }
    }

    private static <T extends AccessibleObject> T open(T member) {
        member.setAccessible(true);
        return member;
    }

    /** Applies a command in protobuf's text format, unless the release cannot express it. */
    private static void apply(History history, String text) {
        try {
            byte[] bytes = TextFormat.parse(text, ControllerCommand.class).toByteArray();
            CommandCodec.decode(ByteBuffer.wrap(bytes))
                    .ifPresent(read -> history.apply(read.command()));
        } catch (TextFormat.ParseException e) {
            // a command or a field of a later release
        } catch (NumberFormatException e) {
            // Some releases fail on an empty min.insync.replicas. The command stays in the log.
        }
    }

    /**
     * Decides the commands again from their bytes, as a controller does.
     *
     * @param early number of commands after which two days pass
     */
    private void write(History history, int early) throws IOException {
        write('L', new byte[0]);
        ControllerState state = ControllerState.EMPTY;
        for (int position = 0; position < history.commands().size(); position++) {
            MetadataVersion at = History.at(position);
            long timeMs = History.timeMs(at.index()) + (position < early ? 0 : 2 * 86_400_000L);
            byte[] entry =
                    CommandCodec.encode(history.commands().get(position), timeMs).toByteArray();
            var read = CommandCodec.decode(ByteBuffer.wrap(entry)).orElseThrow();
            MetadataDelta.Builder changes = MetadataDelta.newBuilder();
            try {
                var decision = state.decide(read.command(), at, read.timeMs());
                state = state.after(decision, at);
                decision.changes()
                        .forEach(change -> changes.addChanges(MetadataTranslator.toProto(change)));
            } catch (NumberFormatException e) {
                state = state.at(at); // a controller skips an entry that it cannot decide
            }
            write('E', entry);
            write('C', changes.build().toByteArray());
            if (at.index() % 100 == 0 || at.index() == history.commands().size()) {
                write('S', SnapshotCodec.encode(state));
            }
        }
    }

    private void write(char kind, byte[] bytes) throws IOException {
        out.writeByte(kind);
        out.writeInt(bytes.length);
        out.write(bytes);
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.taffrail.cli.CliClientFactory;
import io.taffrail.cli.CtrlCSignal;
import io.taffrail.cli.JsonLines;
import io.taffrail.cli.OutputOption;
import io.taffrail.cli.Streams;
import io.taffrail.cli.json.ProtoJson;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.admin.ClusterEvent;
import io.taffrail.client.admin.ClusterUpdate;
import io.taffrail.client.admin.ClusterWatch;
import io.taffrail.client.control.AdminReply;
import io.taffrail.client.control.RemoteAdmin;
import io.taffrail.model.PlainText;
import java.io.IOException;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;

/** Implements {@code taffrail cluster watch}. */
@Command(
        name = "watch",
        description = {
            "Show the state of the cluster, then every change, until Ctrl-C.",
            "Each line shows the complete new state of a broker, topic or partition. If the"
                    + " connection is lost, the command reconnects and shows the whole state again."
        })
final class ClusterWatchCommand implements Callable<Integer> {
    private static final int LOOK_EVERY_MS = 200;

    private final Streams streams;
    private final CliClientFactory connection;
    private final BlockingQueue<AdminReply<ClusterUpdate>> updates = new LinkedBlockingQueue<>();

    @Mixin private OutputOption output;

    ClusterWatchCommand(Streams streams, CliClientFactory connection) {
        this.streams = streams;
        this.connection = connection;
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        try (TaffrailClient client = connection.open();
                CtrlCSignal interruption = CtrlCSignal.listen(streams, () -> {});
                ClusterWatch watch = RemoteAdmin.of(client.admin()).cluster().watch(updates::add)) {
            while (!interruption.asked()) {
                // Read this first, because a last update may arrive just before the end.
                boolean ended = watch.ended().isDone();
                AdminReply<ClusterUpdate> update =
                        updates.poll(LOOK_EVERY_MS, TimeUnit.MILLISECONDS);
                if (update != null) {
                    show(update);
                } else if (ended) {
                    TaffrailClient.await(watch.ended());
                    break;
                }
            }
        }
        return ExitCode.OK;
    }

    private void show(AdminReply<ClusterUpdate> reply) throws IOException {
        ClusterUpdate update = reply.value();
        if (output.json()) {
            JsonLines.print(
                    streams.out(),
                    json -> {
                        ProtoJson.fields(json, reply);
                        if (update.restarted()) {
                            json.writeBooleanField("restarted", true);
                        }
                    });
            return;
        }
        if (update.restarted()) {
            streams.err().println("reconnected; the current state follows again");
        }
        StringBuilder text = new StringBuilder();
        for (ClusterEvent event : update.events()) {
            text.append(PlainText.line(EventText.of(event))).append('\n');
        }
        streams.out().write(text.toString().getBytes(UTF_8));
        if (update.initialComplete()) {
            streams.err().println("end of the current state; changes follow");
        }
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.tier;

import io.taffrail.cli.CommandFailedException;
import io.taffrail.cli.ConsentOption;
import io.taffrail.cli.JsonLines;
import io.taffrail.cli.OutputOption;
import io.taffrail.cli.Plural;
import io.taffrail.cli.Streams;
import io.taffrail.cli.TierOption;
import io.taffrail.model.PlainText;
import io.taffrail.model.tier.TierId;
import io.taffrail.tier.bucket.StoredTopic;
import io.taffrail.tier.bucket.TierCatalog;
import io.taffrail.tier.write.TierRemoval;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Implements {@code taffrail tier remove}. */
@Command(
        name = "remove",
        description = {
            "Delete a tier whose cluster is gone, such as a rehearsal.",
            "It refuses a tier that another one needs. It cannot see whether the tier's cluster still runs: if it does, use 'topic delete' there."
        })
final class TierRemoveCommand implements Callable<Integer> {
    private final Streams streams;

    @Mixin private StoreOptions store;
    @Mixin private OutputOption output;
    @Mixin private ConsentOption consent;

    @Option(
            names = "--tier",
            required = true,
            paramLabel = "UUID",
            converter = TierOption.class,
            description = "The tier, as 'tier list' shows it.")
    private TierId tier;

    @Option(
            names = "--accept-loss",
            description =
                    "Go on although the tier has records of its own, or has taken over others.")
    private boolean acceptLoss;

    @Option(names = "--dry-run", description = "Check and show the removal, but delete nothing.")
    private boolean dryRun;

    TierRemoveCommand(Streams streams) {
        this.streams = streams;
    }

    @Override
    public Integer call() throws IOException {
        try (StoreReader reader = store.open()) {
            TierCatalog.Contents contents = reader.contents();
            TierRemoval removal = TierRemoval.plan(reader.store(), contents, tier);
            String name = describe(reader, contents);
            requireSafe(removal, name, reader.location());
            if (!dryRun) {
                consent.require(
                        streams,
                        List.of(
                                "%s would be deleted with %s"
                                        .formatted(name, Plural.of(removal.objects(), "object"))),
                        "Remove it?");
                // A restore may have begun while the question waited.
                requireSafe(
                        TierRemoval.plan(reader.store(), reader.contents(), tier),
                        name,
                        reader.location());
                TierRemoval.run(reader.store(), tier, removal.claimed());
            }
            if (output.json()) {
                JsonLines.print(
                        streams.out(),
                        json -> {
                            json.writeStringField("tierId", tier.toString());
                            JsonLines.int64(json, "objects", removal.objects());
                            JsonLines.int64(json, "bytes", removal.bytes());
                        });
            }
            streams.err()
                    .println(
                            "%s %s: objects %d, bytes %d"
                                    .formatted(
                                            dryRun ? "would remove" : "removed",
                                            name,
                                            removal.objects(),
                                            removal.bytes()));
            for (TierId former : removal.claimed()) {
                streams.err()
                        .println(
                                "The tier "
                                        + former
                                        + ", which it had taken over, stays without an owner.");
            }
        }
        return ExitCode.OK;
    }

    private String describe(StoreReader reader, TierCatalog.Contents contents) throws IOException {
        for (TierCatalog.Folder folder : contents.readable()) {
            if (folder.tier().tierId().equals(tier)) {
                StoredTopic topic = reader.describe(folder);
                return PlainText.line(
                        "the tier %s (topic '%s' of cluster %s, last write %s)"
                                .formatted(
                                        tier,
                                        topic.name(),
                                        topic.clusterId(),
                                        Instant.ofEpochMilli(topic.writeTimeMs())));
            }
        }
        return "the tier " + tier;
    }

    private void requireSafe(TierRemoval removal, String name, String location)
            throws CommandFailedException {
        if (removal.objects() == 0 && removal.claimed().isEmpty()) {
            throw new CommandFailedException(
                    "%s has no tier %s: 'taffrail tier list' shows its tiers"
                            .formatted(location, tier));
        }
        if (!removal.dependents().isEmpty()) {
            throw new CommandFailedException(
                    "%s cannot be removed, because the tier %s needs its objects"
                            .formatted(name, removal.dependents().get(0)));
        }
        if (removal.hasHistory() && !acceptLoss) {
            throw new CommandFailedException(
                    name
                            + " has records that no other tier has. If its cluster is gone and nobody needs them, give --accept-loss");
        }
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark.tier;

import io.taffrail.benchmark.Report;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/**
 * Benchmark of tiered storage. Run it with {@code benchmarks/bench.sh tier}. {@code
 * docs/reference/benchmarks.md} describes the method. It keeps the nodes' folders only after a
 * failure.
 */
@Command(
        name = "bench.sh tier",
        mixinStandardHelpOptions = true,
        showDefaultValues = true,
        description =
                "Measures tiered storage and backups with real nodes and SeaweedFS (weed on the PATH).")
public final class TierBenchmark implements Callable<Integer> {
    private enum Part {
        PRODUCE,
        READ,
        REPLACE,
        RESTORE,
        HEAP,
        BACKUP,
        DISASTER
    }

    @Spec private CommandSpec spec;

    @Parameters(paramLabel = "PART", description = "Run these parts, of ${COMPLETION-CANDIDATES}.")
    private List<Part> parts = List.of(Part.values());

    @Option(names = "--quick", description = "Use segments of 16 MiB and a short warm-up.")
    private boolean quick;

    @Option(names = "--rounds", description = "Measure this often. 0: 3, or 1 with --quick.")
    private int rounds;

    @Option(
            names = "--nodes",
            description = "Use this many nodes and replicas in PRODUCE and BACKUP.")
    private int nodes = 3;

    @Option(names = "--directory", description = "Write here. It needs about 25 GB.")
    private Path directory = Path.of(System.getProperty("java.io.tmpdir"));

    public static void main(String[] args) {
        Locale.setDefault(Locale.ROOT);
        System.exit(
                new CommandLine(new TierBenchmark())
                        .setCaseInsensitiveEnumValuesAllowed(true)
                        .execute(args));
    }

    @Override
    public Integer call() throws Exception {
        Report report = new Report(spec.commandLine().getOut());
        Scale scale = Scale.of(quick, rounds);
        Path folder = Files.createTempDirectory(directory, "tier");
        report.note("%s, %d ms for each request, in %s", scale, SlowStore.DELAY.toMillis(), folder);
        try (SlowStore store = SlowStore.start(folder.resolve("store"))) {
            Site site = new Site(folder, store, scale, report);
            for (Part part : parts) {
                long start = System.nanoTime();
                run(part, site);
                report.note("%s took %.0f s", part, Report.secondsSince(start));
            }
        }
        Site.delete(folder);
        return CommandLine.ExitCode.OK;
    }

    private void run(Part part, Site site) throws Exception {
        switch (part) {
            case PRODUCE -> ProducePart.run(site, nodes);
            case READ -> ReadPart.run(site);
            case REPLACE -> ReplacePart.run(site);
            case RESTORE -> RestorePart.run(site);
            case HEAP -> HeapPart.run(site);
            case BACKUP -> BackupPart.run(site, nodes);
            case DISASTER -> DisasterPart.run(site);
        }
    }
}

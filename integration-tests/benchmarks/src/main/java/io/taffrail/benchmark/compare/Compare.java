// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark.compare;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Command that runs Taffrail and Kafka in turn, and reports their figures. */
@Command(
        name = "bench.sh compare",
        mixinStandardHelpOptions = true,
        showDefaultValues = true,
        description =
                "Run Taffrail and Kafka in turn on this machine, and compare them. Needs Linux.")
public final class Compare implements Callable<Integer> {
    @Option(names = "--suites", split = ",", description = "Run these of ${COMPLETION-CANDIDATES}.")
    private List<Workload.Suite> suites = List.of(Workload.Suite.ONE, Workload.Suite.THREE);

    @Option(
            names = "--only",
            split = ",",
            description = "Run these workloads instead of whole suites: ${COMPLETION-CANDIDATES}.")
    private List<Workload> only = List.of();

    @Option(names = "--pairs", description = "Run each product so many times.")
    private int pairs = 5;

    @Option(names = "--directory", description = "Keep the nodes' data below this folder.")
    private Path directory = Path.of(System.getProperty("java.io.tmpdir"));

    @Option(
            names = "--output",
            description = "Write results.md, results.json and results.svg to this folder.")
    private Path output = Path.of("target", "compare");

    @Option(
            names = "--at-least",
            paramLabel = "RATIO",
            description = "Fail if a throughput is below this multiple of the peer's.")
    private double atLeast;

    @Option(
            names = "--build",
            paramLabel = "LAUNCHER",
            description = "Compare with the nodes that this bin/taffrail starts, instead of Kafka.")
    private Path build;

    @Option(
            names = "--gateway",
            description = "Use Taffrail through its Kafka gateway, with Kafka's client.")
    private boolean gateway;

    public static void main(String[] args) {
        Jvm.prepare();
        System.exit(
                new CommandLine(new Compare())
                        .setCaseInsensitiveEnumValuesAllowed(true)
                        .execute(args));
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        if (pairs < 1 || !Files.isDirectory(directory)) {
            System.err.println("--pairs must be at least 1, and --directory an existing folder");
            return CommandLine.ExitCode.USAGE;
        }
        if (build != null && !Files.isExecutable(build)) {
            System.err.println("--build must be the bin/taffrail of another build: " + build);
            return CommandLine.ExitCode.USAGE;
        }
        Product peer = build == null ? Product.KAFKA : Product.OTHER_BUILD;
        if (build != null) {
            System.setProperty(Product.OTHER_LAUNCHER, build.toAbsolutePath().toString());
        }
        Files.createDirectories(output);
        Results results = new Results();
        for (int pair = 1; pair <= pairs; pair++) {
            for (List<Workload> workloads : bySuite()) {
                for (Product product : List.of(own(), peer)) {
                    System.err.printf(
                            "pair %d of %d: %s, suite %s%n",
                            pair, pairs, product, workloads.get(0).suite);
                    SuiteRun.run(product, workloads, directory, results);
                }
            }
            // After each pair, so that an interruption loses little.
            write(new Report(peer, setup(peer, pair), results.rows(own(), peer)));
        }
        System.out.print(Files.readString(output.resolve("results.md")));
        List<Workload> slow =
                results.rows(own(), peer).stream()
                        .filter(
                                row ->
                                        row.figure() == Figure.MB_PER_S
                                                && row.ratio().median() < atLeast)
                        .map(Results.Row::workload)
                        .toList();
        slow.forEach(
                workload ->
                        System.err.printf(
                                "%s is below %s times the throughput of %s%n",
                                workload, atLeast, peer.title));
        return slow.isEmpty() ? CommandLine.ExitCode.OK : CommandLine.ExitCode.SOFTWARE;
    }

    private Product own() {
        return gateway ? Product.GATEWAY : Product.TAFFRAIL;
    }

    private Collection<List<Workload>> bySuite() {
        return Stream.of(Workload.values())
                .filter(each -> only.isEmpty() ? suites.contains(each.suite) : only.contains(each))
                .collect(
                        Collectors.groupingBy(
                                each -> each.suite, TreeMap::new, Collectors.toList()))
                .values();
    }

    private List<String> setup(Product peer, int done) throws IOException {
        return List.of(
                "%d cores (%s), %s %s, %s, Java %s; medians of %d pairs"
                        .formatted(
                                Runtime.getRuntime().availableProcessors(),
                                System.getProperty("os.arch"),
                                System.getProperty("os.name"),
                                System.getProperty("os.version"),
                                Files.getFileStore(directory).type(),
                                Runtime.version(),
                                done),
                own().settings(),
                peer.settings(),
                "Both: acks=all, idempotent; 1000-byte records, 256 KB batches and 5 ms linger unless a workload says otherwise; 16 KB batches with 1,000 partitions; 16 KB and no linger at the tail; 128 KB batches with keys");
    }

    private void write(Report report) throws IOException {
        Files.writeString(output.resolve("results.md"), report.table());
        Files.writeString(output.resolve("results.json"), report.json());
        Files.writeString(output.resolve("results.svg"), report.chart());
    }
}

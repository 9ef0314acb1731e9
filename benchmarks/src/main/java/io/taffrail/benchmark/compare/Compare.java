// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark.compare;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.taffrail.benchmark.compare.SideProcess.Step;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Function;
import java.util.stream.Collectors;
import picocli.CommandLine;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Command that lets two sides take turns, and reports their figures. */
@Command(
        name = "bench.sh compare",
        mixinStandardHelpOptions = true,
        showDefaultValues = true,
        description =
                "Run Taffrail and Kafka in turn on this machine, and compare them. Needs Linux.")
public final class Compare implements Callable<Integer> {
    /** Even number of pairs that is enough for an {@link Interval}. */
    private static final int LEAST_PAIRS = 6;

    private static final int CORES = Runtime.getRuntime().availableProcessors();

    @Parameters(paramLabel = "ROW", description = "Run these rows. * stands for any text.")
    private List<String> patterns =
            List.of("default_*", "tuned_*", "steady", "rf3_default_*", "rf3_steady");

    @Option(names = "--list", description = "Print the names of all rows.")
    private boolean list;

    @Option(names = "--seconds", description = "Measure each row for at least so long.")
    private int seconds = 60;

    @Option(
            names = "--pairs",
            description =
                    "Run at least so many pairs of rounds. Default: 6, or 1 if a row needs new nodes.",
            showDefaultValue = CommandLine.Help.Visibility.NEVER)
    private Optional<Integer> pairs = Optional.empty();

    @Option(names = "--round-ms", description = "Send for so long in a round.")
    private int roundMs = 1_000;

    @Option(
            names = "--warm-up",
            paramLabel = "SECONDS",
            description =
                    "Warm up for at most so long for each process. Later rows on the same nodes get half.")
    private int warmUpSeconds = 18;

    @Option(names = "--directory", description = "Keep the nodes' data below this folder.")
    private Path directory = Path.of(System.getProperty("java.io.tmpdir"));

    @Option(
            names = "--output",
            description =
                    "Write results.md and results.json to this folder, and a sweep's latency.csv and latency.svg.")
    private Path output = Path.of("target", "compare");

    @Option(
            names = "--at-least",
            paramLabel = "RATIO",
            description = "Fail if a throughput is below this multiple of the peer's.")
    private double atLeast;

    @Option(
            names = "--gateway",
            description = "Use Taffrail through its Kafka gateway, with Kafka's client.")
    private boolean gateway;

    @Option(
            names = "--kafka-listen",
            description = "Use Taffrail through kafka.listen, with Kafka's client.")
    private boolean kafkaListen;

    @ArgGroup private Peer peer = new Peer();

    /** Alternatives to Kafka. */
    private static final class Peer {
        @Option(
                names = "--build",
                paramLabel = "LAUNCHER",
                description =
                        "Compare with the nodes that this bin/taffrail starts, instead of Kafka.")
        private Path build;

        @Option(
                names = "--itself",
                description = "Compare this build with itself, to see the noise.")
        private boolean itself;

        @Option(names = "--alone", description = "Measure only this build.")
        private boolean alone;
    }

    @Option(
            names = "--peer-client",
            paramLabel = "CLASSPATH",
            description = "Take the peer's client from these jars. Default: those of this build.")
    private String peerClient;

    private final List<Row> rows = new ArrayList<>();

    public static void main(String[] args) {
        Jvm.prepare();
        System.exit(new CommandLine(new Compare()).execute(args));
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        if (list) {
            Workloads.matching("*")
                    .forEach(each -> System.out.printf("%-26s %s%n", each.name(), each.title()));
            return CommandLine.ExitCode.OK;
        }
        Optional<String> problem = problem();
        if (problem.isPresent()) {
            System.err.println(problem.get());
            return CommandLine.ExitCode.USAGE;
        }
        if (peer.build != null) {
            System.setProperty(Product.OTHER_LAUNCHER, peer.build.toAbsolutePath().toString());
        }
        Files.createDirectories(output);
        System.out.print(setup());

        for (List<Workload> workloads : byCluster()) {
            run(workloads);
        }
        List<Row> slow =
                rows.stream()
                        .filter(row ->
                                row.ratios(Figure.MB_PER_S)
                                        .filter(ratios -> ratios.median() < atLeast)
                                        .isPresent())
                        .toList();
        slow.forEach(row ->
                System.err.printf(
                        "%s is below %s times the peer's throughput%n", row.name(), atLeast));
        return slow.isEmpty() ? CommandLine.ExitCode.OK : CommandLine.ExitCode.SOFTWARE;
    }

    private Optional<String> problem() {
        if (pairs.orElse(1) < 1 || roundMs < 100 || !Files.isDirectory(directory)) {
            return Optional.of(
                    "--pairs must be at least 1, --round-ms at least 100, and --directory an existing folder");
        }
        if (peer.build != null && !Files.isExecutable(peer.build)) {
            return Optional.of("--build must be the bin/taffrail of another build: " + peer.build);
        }
        return patterns.stream()
                .filter(pattern -> Workloads.matching(pattern).isEmpty())
                .findFirst()
                .map(pattern -> "no row is named " + pattern + "; --list prints the names");
    }

    private List<Product> products() {
        Product own =
                gateway ? Product.GATEWAY : kafkaListen ? Product.KAFKA_LISTEN : Product.TAFFRAIL;
        if (peer.build != null) {
            return List.of(own, Product.OTHER_BUILD);
        }
        return peer.alone ? List.of(own) : List.of(own, peer.itself ? own : Product.KAFKA);
    }

    private Collection<List<Workload>> byCluster() {
        return patterns.stream()
                .flatMap(pattern -> Workloads.matching(pattern).stream())
                .collect(
                        Collectors.groupingBy(
                                Workload::cluster, LinkedHashMap::new, Collectors.toList()))
                .values();
    }

    /** Runs workloads that share their processes. After a failure, these end with this process. */
    private void run(List<Workload> workloads) throws IOException, InterruptedException {
        List<Side> sides = new ArrayList<>();
        for (Product product : products()) {
            String first = sides.isEmpty() || peerClient == null ? "" : peerClient + ":";
            sides.add(
                    Side.start(product, first + System.getProperty("java.class.path"), directory));
        }
        List<String> titles = products().stream().map(product -> product.title).toList();
        for (int i = 0; i < workloads.size(); i++) {
            Workload workload = workloads.get(i);
            long warmUpMs =
                    1_000L * warmUpSeconds * (workload.cluster().nodes + 1) / (i == 0 ? 1 : 2);
            Function<Step, SideProcess.Request> request =
                    step -> new SideProcess.Request(step, workload.name(), roundMs, warmUpMs);
            progress(workload.name());
            var rounds =
                    workload.cluster().shared
                            ? onSharedNodes(sides, request)
                            : turns(
                                    sides,
                                    1,
                                    side ->
                                            sides.get(side)
                                                    .ask(request.apply(Step.MEASURE_ON_NEW_NODES)));
            report(new Row(workload.name(), workload.title(), titles, rounds));
        }
        for (Side side : sides) {
            side.end();
        }
    }

    private List<List<Map<Figure, Double>>> onSharedNodes(
            List<Side> sides, Function<Step, SideProcess.Request> request) throws IOException {
        for (Side side : sides) {
            side.send(request.apply(Step.OPEN));
        }
        for (Side side : sides) {
            side.receive();
        }
        for (Side side : sides) {
            progress("warming up client and nodes " + side.processes());
            side.ask(request.apply(Step.WARM_UP));
        }
        progress("measuring");
        var rounds =
                turns(
                        sides,
                        LEAST_PAIRS,
                        side -> measure(sides, side, request.apply(Step.MEASURE)));
        progress("counting");
        for (int side = 0; side < sides.size(); side++) {
            rounds.get(side).add(sides.get(side).ask(request.apply(Step.COUNT)));
        }
        return rounds;
    }

    private List<List<Map<Figure, Double>>> turns(
            List<Side> sides, int defaultPairs, Turns.Round round) throws IOException {
        return Turns.take(
                sides.size(),
                pairs.orElse(defaultPairs),
                Duration.ofSeconds(seconds),
                System::nanoTime,
                round);
    }

    /** Runs a round of one side, and watches the other. */
    private static Map<Figure, Double> measure(
            List<Side> sides, int side, SideProcess.Request request) throws IOException {
        if (sides.size() == 1) {
            return sides.get(side).ask(request);
        }
        Side resting = sides.get(1 - side);
        double before = resting.cpuSeconds();
        long startNanos = System.nanoTime();
        Map<Figure, Double> figures = sides.get(side).ask(request);
        double machineSeconds = CORES * (System.nanoTime() - startNanos) / 1e9;
        figures.put(Figure.RESTING_PERCENT, 100 * (resting.cpuSeconds() - before) / machineSeconds);
        return figures;
    }

    private static void progress(String step) {
        System.err.printf(
                "%4d s: %s%n", ManagementFactory.getRuntimeMXBean().getUptime() / 1_000, step);
    }

    private String setup() throws IOException {
        List<String> lines = new ArrayList<>();
        lines.add(
                "%d cores (%s), %s %s, %s, Java %s; rounds of %d ms"
                        .formatted(
                                CORES,
                                System.getProperty("os.arch"),
                                System.getProperty("os.name"),
                                System.getProperty("os.version"),
                                Files.getFileStore(directory).type(),
                                Runtime.version(),
                                roundMs));
        products().stream().distinct().map(Product::settings).forEach(lines::add);
        lines.add("All processes that stay warm: " + String.join(" ", Jvm.WARM_OPTIONS));
        if (peerClient != null) {
            lines.add("Client of the peer: " + peerClient);
        }
        lines.add(
                "Unless a row says otherwise: 1000-byte records, one partition, 256 KB batches, 5 ms linger, and fsync for Taffrail. Kafka never has fsync");
        return lines.stream().map(line -> "- " + line + "\n").collect(Collectors.joining());
    }

    /** Prints a row and rewrites the files, so that an interruption loses little. */
    private void report(Row row) throws IOException {
        rows.add(row);
        System.out.print(row.table());
        Files.writeString(
                output.resolve("results.md"),
                setup() + rows.stream().map(Row::table).collect(Collectors.joining()));
        new ObjectMapper()
                .writerWithDefaultPrettyPrinter()
                .writeValue(
                        output.resolve("results.json").toFile(),
                        Map.of("setup", setup(), "rows", rows));
        List<Row> sweep =
                rows.stream().filter(each -> each.name().startsWith(Workloads.SWEEP)).toList();
        if (!sweep.isEmpty()) {
            String data = LatencyChart.data(sweep);
            Files.writeString(output.resolve("latency.csv"), data);
            Files.writeString(output.resolve("latency.svg"), new LatencyChart(data).svg());
        }
    }
}

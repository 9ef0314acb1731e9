// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark.compare;

import com.google.common.io.MoreFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Client process that starts one cluster and runs workloads on it. It prints a line for each
 * figure.
 */
public final class SuiteRun {
    private SuiteRun() {}

    /** Runs workloads of one suite. The arguments are the product, a folder and the workloads. */
    public static void main(String[] args) throws Exception {
        Jvm.prepare();
        List<Workload> workloads = Stream.of(args).skip(2).map(Workload::valueOf).toList();
        try (Bench bench = new Bench(Product.valueOf(args[0]), workloads.get(0).suite)) {
            bench.start(Path.of(args[1]));
            for (Workload workload : workloads) {
                workload.run(bench)
                        .forEach(
                                (figure, value) ->
                                        System.out.println(workload + " " + figure + " " + value));
            }
        }
    }

    /** Runs such a process, and adds its figures to the results. */
    static void run(Product product, List<Workload> workloads, Path directory, Results results)
            throws IOException, InterruptedException {
        Path folder = Files.createTempDirectory(directory, "compare");
        List<Object> arguments = new ArrayList<>(List.of(product, folder));
        workloads.stream().map(each -> each.runBy(product)).distinct().forEach(arguments::add);
        Process process = Jvm.start(SuiteRun.class, arguments);
        process.inputReader()
                .lines()
                .map(line -> line.split(" "))
                .filter(words -> words.length == 3)
                .forEach(
                        words ->
                                results.add(
                                        product,
                                        Workload.valueOf(words[0]),
                                        Figure.valueOf(words[1]),
                                        Double.parseDouble(words[2])));
        if (process.waitFor() != 0) {
            throw new IOException(
                    "the run of %s failed; the logs of its nodes are in %s"
                            .formatted(product, folder));
        }
        MoreFiles.deleteRecursively(folder);
    }
}

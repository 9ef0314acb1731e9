// SPDX-License-Identifier: Apache-2.0
package io.taffrail.conformance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.taffrail.cluster.ClusterProcesses;
import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.opentest4j.TestAbortedException;

/**
 * Runs all cases with each client package whose toolchain is present, and prints the table. {@code
 * -Dconformance.only=REGEX} selects cases by their names.
 */
@Timeout(600)
@Tag("clients")
class ConformanceIT {
    private static final List<Class<?>> AREAS =
            List.of(
                    DataCases.class,
                    DamageCases.class,
                    ConnectionCases.class,
                    ProducerCases.class,
                    RouteCases.class,
                    ProxyCases.class,
                    OutageCases.class,
                    ConsumerCases.class,
                    HandlerCases.class,
                    SinkCases.class,
                    QueueCases.class,
                    TransactionCases.class,
                    ClusterCases.class);

    private static final Map<Library, Adapter> ADAPTERS = new LinkedHashMap<>();
    private static final Map<Toolchain, TestAbortedException> SKIPPED = new TreeMap<>();
    private static final List<String> TABLE = new ArrayList<>();

    @TempDir private static Path folder;
    private static Stage stage;

    @BeforeAll
    static void start() throws IOException {
        assumeTrue(ClusterProcesses.canRelay(), "the proxies need Linux");
        List<Library> libraries = new ArrayList<>();
        for (Toolchain toolchain : Toolchain.values()) {
            try {
                libraries.addAll(toolchain.install(Files.createDirectory(project(toolchain))));
            } catch (TestAbortedException e) {
                SKIPPED.put(toolchain, e);
            }
        }
        libraries.add(Library.java());
        for (Library library : libraries) {
            ADAPTERS.put(library, library.start());
        }
        stage = new Stage(folder);
    }

    private static Path project(Toolchain toolchain) {
        return folder.resolve(toolchain.name());
    }

    @AfterAll
    static void stop() throws IOException {
        ADAPTERS.values().forEach(Adapter::close);
        if (stage != null) {
            stage.close();
        }
        TABLE.forEach(System.out::println);
        SKIPPED.forEach(
                (toolchain, why) -> System.out.println(toolchain + " is " + why.getMessage()));
    }

    private static Stream<Named<Method>> cases(boolean isLong) {
        return AREAS.stream()
                .flatMap(
                        area ->
                                Stream.of(area.getDeclaredMethods())
                                        .sorted(Comparator.comparing(Method::getName)))
                .filter(
                        method ->
                                method.isAnnotationPresent(Case.class)
                                        && method.getAnnotation(Case.class).isLong() == isLong)
                .filter(
                        method ->
                                method.getName()
                                        .matches(System.getProperty("conformance.only", ".*")))
                .map(method -> Named.of(method.getName(), method));
    }

    static Stream<Named<Method>> shortCases() {
        return cases(false);
    }

    static Stream<Named<Method>> longCases() {
        return cases(true);
    }

    @ParameterizedTest(allowZeroInvocations = true)
    @MethodSource("shortCases")
    void allPackagesPass(Method script) throws Exception {
        Case terms = script.getAnnotation(Case.class);
        Map<Library, Adapter> players = new LinkedHashMap<>(ADAPTERS);
        players.keySet().removeIf(library -> library.isJava() && terms.notInJava());
        List<Library> planted = plant(terms.finds());
        long startNanos = System.nanoTime();
        Map<String, Throwable> failures;
        try {
            for (Library library : planted) {
                players.put(library, library.start());
            }
            failures = new Round(script, stage).play(players);
        } finally {
            planted.stream().map(players::get).filter(Objects::nonNull).forEach(Adapter::close);
            stage.clear();
        }
        for (Library library : List.copyOf(ADAPTERS.keySet())) {
            if (failures.containsKey(library.name())) { // its clients and members still run
                ADAPTERS.put(library, library.start()).close();
            }
        }
        TABLE.add(
                row(
                        script,
                        players.keySet(),
                        failures,
                        Duration.ofNanos(System.nanoTime() - startNanos)));
        judge(script, planted, failures);
    }

    @Tag("soak")
    @ParameterizedTest(allowZeroInvocations = true)
    @MethodSource("longCases")
    void allPackagesPassALongCase(Method script) throws Exception {
        allPackagesPass(script);
    }

    private static List<Library> plant(PlantedBug... bugs) throws IOException {
        List<Library> planted = new ArrayList<>();
        for (PlantedBug bug :
                SKIPPED.containsKey(Toolchain.PYTHON) ? List.<PlantedBug>of() : List.of(bugs)) {
            Path packages = bug.plantIn(project(Toolchain.PYTHON).resolve("packages"));
            planted.add(Toolchain.python(bug.name(), packages, "threads"));
        }
        return planted;
    }

    private static String row(
            Method script, Set<Library> libraries, Map<String, Throwable> failures, Duration time) {
        String results =
                libraries.stream()
                        .map(Library::name)
                        .map(name -> name + (failures.containsKey(name) ? " FAILS" : " ok"))
                        .collect(Collectors.joining(", "));
        return "%-64s %3d s  %s".formatted(script.getName(), time.toSeconds(), results);
    }

    private static void judge(
            Method script, List<Library> planted, Map<String, Throwable> failures) {
        for (Library library : planted) {
            assertThat(failures.remove(library.name()))
                    .as("%s finds %s", script.getName(), library.name())
                    .isInstanceOf(AssertionError.class);
        }
        if (!failures.isEmpty()) {
            AssertionError all = new AssertionError(script.getName() + " fails: " + failures);
            failures.values().forEach(all::addSuppressed);
            throw all;
        }
    }

    @Tag("soak")
    @Timeout(1_800)
    @Test
    void workersOfAllLanguagesFinishManyJobsThroughManyFaults() throws Exception {
        try (QueueUnderFaults scenario = new QueueUnderFaults(stage, ADAPTERS.keySet())) {
            scenario.run(100_000, 50);
        } finally {
            stage.clear();
        }
    }

    /** A block in the language {@code output} must be the output of the program before it. */
    @ParameterizedTest
    @EnumSource
    void theExamplesOfTheReadmeRun(Toolchain toolchain) throws Exception {
        if (SKIPPED.containsKey(toolchain)) {
            throw SKIPPED.get(toolchain);
        }
        try {
            Readme.runExamples(
                    toolchain,
                    project(toolchain),
                    stage.cluster().bootstrap(),
                    file -> toolchain.example(project(toolchain), file));
            Readme.runTest(toolchain, project(toolchain));
        } finally {
            stage.clear();
        }
    }
}

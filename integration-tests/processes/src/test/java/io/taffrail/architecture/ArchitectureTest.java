// SPDX-License-Identifier: Apache-2.0
package io.taffrail.architecture;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.belongToAnyOf;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideOutsideOfPackages;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noMethods;
import static com.tngtech.archunit.library.Architectures.layeredArchitecture;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.AccessTarget.MethodCallTarget;
import com.tngtech.archunit.core.domain.Dependency;
import com.tngtech.archunit.core.domain.InstanceofCheck;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.core.importer.ImportOption.DoNotIncludeTests;
import com.tngtech.archunit.core.importer.Location;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchCondition;
import com.tngtech.archunit.lang.ArchRule;
import io.taffrail.broker.replication.api.ReadableReplica;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.control.AdminReply;
import io.taffrail.model.Clock;
import io.taffrail.model.Futures;
import io.taffrail.model.LogError;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Rules about which packages may use which classes, as ARCHITECTURE.md describes them. Change one
 * only for a very good reason.
 */
@AnalyzeClasses(
        packages = "io.taffrail",
        importOptions = {DoNotIncludeTests.class, ArchitectureTest.WithoutGeneratedCode.class})
class ArchitectureTest {
    private static final Path ROOT = Path.of("../..");
    private static final String BROKER = "io.taffrail.broker";
    private static final int MAX_ROOMS = 14;

    private static final List<String> PRODUCT_MODULES =
            List.of(
                    "log-model",
                    "log-store",
                    "tier-store",
                    "grpc-api",
                    "ratis-controller",
                    "http-gateway",
                    "broker-node",
                    "clients/java",
                    "console",
                    "kafka-gateway",
                    "mirror",
                    "cli");

    /**
     * Leaves out the stubs, which are half of all bytecode and import only protobuf and gRPC. Also
     * leaves out the empty class that Maven writes for a package comment.
     */
    static final class WithoutGeneratedCode implements ImportOption {
        @Override
        public boolean includes(Location location) {
            return !location.contains("/io/taffrail/api/v1/")
                    && !location.contains("/io/taffrail/api/internal/")
                    && !location.contains("package-info");
        }
    }

    @ArchTest
    static final ArchRule MODULES_IMPORT_ONLY_WHAT_LIES_BELOW =
            layeredArchitecture()
                    .consideringOnlyDependenciesInAnyPackage("io.taffrail..")
                    .layer("model")
                    .definedBy("io.taffrail.model..")
                    .layer("store")
                    .definedBy("io.taffrail.logstore..")
                    .layer("tier")
                    .definedBy("io.taffrail.tier..")
                    .layer("api")
                    .definedBy("io.taffrail.api..")
                    .layer("controller")
                    .definedBy("io.taffrail.controller..")
                    .layer("http")
                    .definedBy("io.taffrail.http..")
                    .layer("broker")
                    .definedBy("io.taffrail.broker..")
                    .layer("client")
                    .definedBy("io.taffrail.client..")
                    .layer("console")
                    .definedBy("io.taffrail.console..")
                    .layer("gateway")
                    .definedBy("io.taffrail.kafka..")
                    .layer("mirror")
                    .definedBy("io.taffrail.mirror..")
                    .layer("cli")
                    .definedBy("io.taffrail.cli..")
                    .layer("tests")
                    .definedBy(
                            "io.taffrail.testsupport..",
                            "io.taffrail.cluster..",
                            "io.taffrail.gateway..",
                            "io.taffrail.node..")
                    .whereLayer("model")
                    .mayNotAccessAnyLayer()
                    .whereLayer("store")
                    .mayOnlyAccessLayers("model")
                    .whereLayer("tier")
                    .mayOnlyAccessLayers("model", "store", "api")
                    .whereLayer("api")
                    .mayOnlyAccessLayers("model")
                    .whereLayer("controller")
                    .mayOnlyAccessLayers("model", "api")
                    .whereLayer("http")
                    .mayOnlyAccessLayers("model", "api")
                    .whereLayer("broker")
                    .mayOnlyAccessLayers("model", "store", "tier", "api", "controller", "http")
                    .whereLayer("client")
                    .mayOnlyAccessLayers("model", "api")
                    .whereLayer("cli")
                    .mayOnlyAccessLayers(
                            "model", "store", "tier", "api", "client", "broker", "console",
                            "gateway", "mirror")
                    .whereLayer("mirror")
                    .mayOnlyAccessLayers("model", "api", "client", "gateway")
                    .whereLayer("gateway")
                    .mayOnlyAccessLayers("model", "api")
                    .whereLayer("console")
                    .mayOnlyAccessLayers("model", "api", "client")
                    .whereLayer("tests")
                    .mayNotBeAccessedByAnyLayer();

    @ArchTest
    static final ArchRule ONLY_THE_NODE_SEES_THE_CONTROLLER =
            noClasses()
                    .that()
                    .resideInAPackage("io.taffrail.broker..")
                    .and()
                    .resideOutsideOfPackage("io.taffrail.broker.node")
                    .should()
                    .dependOnClassesThat()
                    .resideInAPackage("io.taffrail.controller..")
                    .because("a broker speaks to the controllers as to any other process");

    @ArchTest
    static final ArchRule THE_SERVER_AND_THE_ADMIN_SERVICE_ARE_INDEPENDENT =
            slices().matching("io.taffrail.broker.(admin|transport)..")
                    .should()
                    .notDependOnEachOther()
                    .ignoreDependency(
                            DescribedPredicate.alwaysTrue(),
                            resideInAnyPackage(packagesOf(Floor.BASE::equals)))
                    .because("only broker.node decides which services a server has");

    @ArchTest
    static final ArchRule READERS_KNOW_A_LOG_ONLY_AS_READABLE_LOG =
            noClasses()
                    .that()
                    .resideInAnyPackage(
                            "io.taffrail.broker.records.fetch..",
                            "io.taffrail.broker.groups.consume..")
                    .and()
                    .doNotHaveFullyQualifiedName("io.taffrail.broker.records.fetch.LocalLog")
                    .and()
                    .doNotHaveFullyQualifiedName("io.taffrail.broker.records.fetch.LocalLookups")
                    .should()
                    .dependOnClassesThat()
                    .areAssignableTo(ReadableReplica.class)
                    .because("they must not depend on where the entries come from");

    @ArchTest
    static final ArchRule ONLY_THE_LEADER_REFUSES_THE_POSITION_OF_A_READER =
            noClasses()
                    .that()
                    .resideInAPackage("io.taffrail.broker.records.fetch..")
                    .and()
                    .doNotHaveFullyQualifiedName("io.taffrail.broker.records.fetch.LocalLog")
                    .should()
                    .accessField(LogError.class, LogError.OFFSET_OUT_OF_RANGE.name())
                    .orShould()
                    .accessField(LogError.class, LogError.LOG_TRUNCATED.name())
                    .because("a group moves its position after these errors (G9)");

    @ArchTest
    static final ArchRule NO_CYCLES_INSIDE_THE_BROKER =
            slices().matching("io.taffrail.broker.(**)").should().beFreeOfCycles();

    @ArchTest
    static final ArchRule NO_CYCLES_INSIDE_KAFKAS_PROTOCOL =
            slices().matching("io.taffrail.kafka.protocol.(*)").should().beFreeOfCycles();

    @ArchTest
    static void noTwoFilesImportEachOther(JavaClasses classes) {
        Set<List<String>> imports = new HashSet<>();
        for (JavaClass type : classes) {
            for (Dependency dependency : type.getDirectDependenciesFromSelf()) {
                JavaClass target = dependency.getTargetClass().getBaseComponentType();
                if (!target.getPackageName().equals(type.getPackageName())) {
                    imports.add(List.of(fileOf(type), fileOf(target)));
                }
            }
        }
        assertThat(imports)
                .isNotEmpty()
                .filteredOn(pair -> imports.contains(pair.reversed()))
                .isEmpty();
    }

    private static String fileOf(JavaClass type) {
        return type.getName().replaceFirst("\\$.*", "");
    }

    @ArchTest
    static final ArchRule EVERY_PACKAGE_OF_THE_BROKER_IS_ON_A_FLOOR =
            classes()
                    .that()
                    .resideInAPackage("io.taffrail.broker..")
                    .should()
                    .resideInAnyPackage(packagesOf(floor -> true))
                    .because("the rule for floors does not see other packages");

    @ArchTest
    static void noPackageOfTheBrokerImportsFromAHigherFloor(JavaClasses classes) {
        for (Floor floor : EnumSet.complementOf(EnumSet.of(Floor.ASSEMBLY))) {
            noClasses()
                    .that()
                    .resideInAnyPackage(packagesOf(floor::equals))
                    .should()
                    .dependOnClassesThat()
                    .resideInAnyPackage(packagesOf(other -> other.isAbove(floor)))
                    .because("these are above the floor " + floor)
                    .check(classes);
        }
    }

    @ArchTest
    static final ArchRule THE_PURE_FLOOR_IMPORTS_ONLY_ITSELF_AND_THE_MODEL =
            noClasses()
                    .that()
                    .resideInAnyPackage(packagesOf(Floor.PURE::equals))
                    .should()
                    .dependOnClassesThat(
                            resideInAPackage("io.taffrail..")
                                    .and(resideOutsideOfPackages("io.taffrail.model.."))
                                    .and(resideOutsideOfPackages(packagesOf(Floor.PURE::equals))))
                    .because("the base floor and the other modules use threads, files and gRPC");

    private static String[] packagesOf(Predicate<Floor> which) {
        return Stream.of(Floor.values())
                .filter(which)
                .flatMap(floor -> floor.packages().stream())
                .toArray(String[]::new);
    }

    @ArchTest
    static void everyPackageOnAFloorExists(JavaClasses classes) {
        assertThat(packagesOf(floor -> true)).allMatch(classes::containPackage);
    }

    @ArchTest
    static void thePageNamesEveryPackageOfTheBroker(JavaClasses classes) throws IOException {
        List<String> names = packagesBelowTheBroker(classes).map(name -> "`" + name + "`").toList();
        assertThat(names).isNotEmpty();
        String page = Files.readString(ROOT.resolve("ARCHITECTURE.md"));
        assertThat(names).filteredOn(name -> !page.contains(name)).isEmpty();
    }

    @ArchTest
    static void theBrokerHasFewRooms(JavaClasses classes) {
        assertThat(packagesBelowTheBroker(classes).map(name -> name.split("\\.", 2)[0]).distinct())
                .as("packages directly below the broker; add to the room of the feature instead")
                .hasSizeBetween(1, MAX_ROOMS);
    }

    /** Reads the sources, because javac writes no class for a package comment. */
    @ArchTest
    static void everyPackageOfTheProductHasAComment(JavaClasses unused) throws IOException {
        for (String module : PRODUCT_MODULES) {
            Path sources = ROOT.resolve(module).resolve("src/main/java/io/taffrail");
            try (Stream<Path> paths = Files.walk(sources)) {
                // Git leaves empty folders behind, so a package is a folder with a source file.
                assertThat(
                                paths.filter(path -> path.toString().endsWith(".java"))
                                        .map(Path::getParent)
                                        .distinct())
                        .as("packages of %s without a package-info.java", module)
                        .isNotEmpty()
                        .filteredOn(folder -> !Files.exists(folder.resolve("package-info.java")))
                        .isEmpty();
            }
        }
    }

    /** Returns the names without the broker's prefix, such as "groups.decide". */
    private static Stream<String> packagesBelowTheBroker(JavaClasses classes) {
        return classes.stream()
                .map(JavaClass::getPackageName)
                .filter(name -> name.startsWith(BROKER + "."))
                .map(name -> name.substring(BROKER.length() + 1))
                .distinct();
    }

    @ArchTest
    static final ArchRule THE_COMMAND_LINE_STARTS_NODES_AND_SEES_NO_MORE_OF_THEM =
            noClasses()
                    .that()
                    .resideInAPackage("io.taffrail.cli..")
                    .should()
                    .dependOnClassesThat(
                            DescribedPredicate.describe(
                                    "are inside the broker",
                                    other ->
                                            other.getPackageName().startsWith("io.taffrail.broker")
                                                    && !other.getPackageName()
                                                            .equals("io.taffrail.broker.node")));

    @ArchTest
    static final ArchRule THE_COMMAND_LINE_USES_THE_CLIENT_AS_APPLICATIONS_DO =
            noClasses()
                    .that()
                    .resideInAPackage("io.taffrail.cli..")
                    .should()
                    .dependOnClassesThat(
                            resideInAPackage("io.taffrail.client..")
                                    .and(
                                            resideOutsideOfPackages(
                                                    "io.taffrail.client",
                                                    "io.taffrail.client.admin",
                                                    "io.taffrail.client.control")))
                    .because(
                            "the one exception is client.control, which has the messages for JSON");

    @ArchTest
    static final ArchRule THE_CONSOLE_IS_AN_ORDINARY_CLIENT =
            noClasses()
                    .that()
                    .resideInAPackage("io.taffrail.console..")
                    .should()
                    .dependOnClassesThat(
                            resideInAPackage("io.taffrail.client..")
                                    .or(resideInAPackage("io.taffrail.api.."))
                                    .and(
                                            resideOutsideOfPackages(
                                                    "io.taffrail.client",
                                                    "io.taffrail.client.admin",
                                                    "io.taffrail.api.transport")));

    @ArchTest
    static final ArchRule THE_COMMAND_LINE_SEES_PROTOBUF_ONLY_TO_PRINT_JSON =
            noClasses()
                    .that()
                    .resideInAPackage("io.taffrail.cli..")
                    .and()
                    .resideOutsideOfPackage("io.taffrail.cli.json")
                    .should()
                    .dependOnClassesThat(
                            DescribedPredicate.describe(
                                            "are of protobuf or gRPC",
                                            ArchitectureTest::isOfTheWire)
                                    .and(
                                            resideOutsideOfPackages(
                                                    "io.taffrail.api.transport",
                                                    "io.taffrail.api.yaml")));

    @ArchTest
    static final ArchRule THE_PARTS_OF_THE_CLIENT_DO_NOT_KNOW_WHAT_CREATES_THEM =
            noClasses()
                    .that()
                    .resideInAPackage("io.taffrail.client..")
                    .and(DescribedPredicate.not(belongToAnyOf(TaffrailClient.class)))
                    .and()
                    .resideOutsideOfPackage("io.taffrail.client.testing") // no part uses it
                    .should()
                    .dependOnClassesThat(belongToAnyOf(TaffrailClient.class))
                    .because("it depends on all of them, so each such use is a cycle");

    @ArchTest
    static final ArchRule THE_CLIENT_RUNS_WITHOUT_JUNIT =
            noClasses()
                    .that()
                    .resideInAPackage("io.taffrail.client..")
                    .and()
                    .resideOutsideOfPackage("io.taffrail.client.testing")
                    .should()
                    .dependOnClassesThat()
                    .resideInAnyPackage("org.junit..", "io.taffrail.client.testing");

    @ArchTest
    static final ArchRule THE_DECISIONS_OF_A_PROCESSOR_ARE_PURE =
            noClasses()
                    .that()
                    .haveNameMatching(
                            ".*client\\.process\\.(\\w*Schedule|KeyOrderedWindow|FailurePolicy).*")
                    .should()
                    .dependOnClassesThat(
                            resideInAPackage("java.util.concurrent..")
                                    .or(resideInAPackage("io.taffrail.client.connection"))
                                    .or(belongToAnyOf(System.class, Thread.class)));

    @ArchTest
    static final ArchRule GENERATED_TYPES_STAY_OUT_OF_THE_CLIENTS_INTERFACE =
            noMethods()
                    .that()
                    .arePublic()
                    .and()
                    .areDeclaredInClassesThat()
                    .arePublic()
                    .and()
                    .areDeclaredInClassesThat()
                    .resideInAnyPackage("io.taffrail.client", "io.taffrail.client.admin")
                    .should()
                    .haveRawReturnType(
                            DescribedPredicate.describe(
                                    "of protobuf or gRPC", ArchitectureTest::isOfTheWire))
                    .orShould()
                    .haveRawParameterTypes(
                            DescribedPredicate.describe(
                                    "with one of protobuf or gRPC",
                                    types ->
                                            types.stream()
                                                    .anyMatch(ArchitectureTest::isOfTheWire)));

    @ArchTest
    static final ArchRule REPLIES_STAY_OUT_OF_THE_CLIENTS_INTERFACE =
            noClasses()
                    .that()
                    .resideInAnyPackage("io.taffrail.client", "io.taffrail.client.admin")
                    .should()
                    .dependOnClassesThat(belongToAnyOf(AdminReply.class))
                    .because("they hold messages of protobuf");

    @ArchTest
    static final ArchRule THE_GATEWAY_CALLS_ONLY_THE_PUBLIC_API =
            noClasses()
                    .that()
                    .resideInAPackage("io.taffrail.kafka..")
                    .should()
                    .dependOnClassesThat()
                    .resideInAPackage("io.taffrail.api.internal..");

    @ArchTest
    static final ArchRule ONE_PACKAGE_IMPORTS_KAFKA =
            noClasses()
                    .that()
                    .resideOutsideOfPackages(
                            "io.taffrail.kafka.protocol..",
                            "io.taffrail.mirror.kafka",
                            "io.taffrail.cli.train", // uses only the producer and the consumer
                            "io.taffrail.gateway") // of tests
                    .should()
                    .dependOnClassesThat()
                    .resideInAPackage("org.apache.kafka..")
                    .because("its generated messages are not a stable API");

    @ArchTest
    static final ArchRule ONLY_THE_S3_STORE_IMPORTS_THE_AWS_SDK =
            noClasses()
                    .that()
                    .haveNameNotMatching("io\\.taffrail\\.tier\\.store\\.S3.*")
                    .should()
                    .dependOnClassesThat()
                    .resideInAPackage("software.amazon..")
                    .because("a node without a bucket must not load it");

    @ArchTest
    static final ArchRule THE_COPIER_CAN_BE_SIMULATED =
            noClasses()
                    .that()
                    .resideInAnyPackage(
                            "io.taffrail.mirror.decide",
                            "io.taffrail.mirror.copy",
                            "io.taffrail.mirror.inspect",
                            "io.taffrail.mirror.promote")
                    .and()
                    .doNotHaveSimpleName("Copier") // its method run starts the second thread
                    .should()
                    .dependOnClassesThat(
                            resideInAnyPackage(
                                            "io.taffrail.mirror.cluster",
                                            "io.taffrail.mirror.kafka",
                                            "io.taffrail.client.connection",
                                            "io.grpc..")
                                    .or(belongToAnyOf(System.class, Thread.class)))
                    .because("it gets its clock and both clusters from outside");

    @ArchTest
    static final ArchRule NO_CYCLES_INSIDE_THE_COPIER =
            slices().matching("io.taffrail.mirror.(*)").should().beFreeOfCycles();

    @ArchTest
    static final ArchRule KAFKAS_GROUPS_ARE_PURE =
            classes()
                    .that()
                    .resideInAPackage("io.taffrail.kafka.group")
                    .should()
                    .onlyDependOnClassesThat()
                    .resideInAnyPackage(
                            "io.taffrail.kafka.group",
                            "io.taffrail.model.group",
                            "java.lang..",
                            "java.util",
                            "java.util.function",
                            "java.util.stream",
                            "com.google.protobuf");

    private static boolean isOfTheWire(JavaClass type) {
        return Stream.of("io.taffrail.api", "io.grpc", "com.google.protobuf")
                .anyMatch(type.getPackageName()::startsWith);
    }

    @ArchTest
    static final ArchRule DECISIONS_ARE_PURE =
            noClasses()
                    .that()
                    .resideInAnyPackage(
                            "io.taffrail.model..",
                            "io.taffrail.controller.decide..",
                            "io.taffrail.controller.placement..")
                    .or()
                    .resideInAnyPackage(packagesOf(Floor.PURE::equals))
                    .and()
                    .areNotAssignableTo(Clock.class)
                    .and()
                    .areNotAssignableTo(Futures.class) // names only two exceptions
                    .should()
                    .dependOnClassesThat()
                    .resideInAnyPackage(
                            "java.nio.file..",
                            "java.nio.channels..",
                            "java.net..",
                            "java.util.concurrent..",
                            "io.grpc..",
                            "com.google.protobuf..",
                            "org.apache.ratis..",
                            "org.slf4j..")
                    .orShould()
                    .dependOnClassesThat()
                    .belongToAnyOf(
                            Thread.class,
                            java.util.Random.class,
                            java.time.Instant.class,
                            java.time.Clock.class)
                    .orShould()
                    .callMethod(System.class, "currentTimeMillis")
                    .orShould()
                    .callMethod(System.class, "nanoTime")
                    .because(
                            "what they compute depends on what they are given, and on nothing else");

    @ArchTest
    static final ArchRule ONLY_FUTURES_UNWRAPS_THE_FAILURE_OF_A_FUTURE =
            noClasses()
                    .that()
                    .doNotBelongToAnyOf(Futures.class)
                    .and()
                    .doNotHaveSimpleName("HandlerInvoker") // looks for the wrapper itself
                    .should(
                            ArchCondition.from(
                                    DescribedPredicate.describe(
                                            "test for the wrappers of futures",
                                            ArchitectureTest::testsForWrappers)));

    private static boolean testsForWrappers(JavaClass type) {
        return type.getInstanceofChecks().stream()
                .map(InstanceofCheck::getRawType)
                .anyMatch(belongToAnyOf(CompletionException.class, ExecutionException.class));
    }

    @ArchTest
    static final ArchRule ONLY_FILES_TOUCHES_THE_FILE_SYSTEM =
            noClasses()
                    .that()
                    .resideInAPackage("io.taffrail.logstore..")
                    .and()
                    .resideOutsideOfPackage("io.taffrail.logstore.files")
                    .should()
                    .dependOnClassesThat()
                    .haveFullyQualifiedName("java.nio.file.Files")
                    .orShould()
                    .dependOnClassesThat()
                    .haveFullyQualifiedName("java.nio.channels.FileChannel")
                    .because("the simulated disk has to see every operation");

    @ArchTest
    static final ArchRule ONLY_THE_CLOCK_TELLS_THE_TIME =
            noClasses()
                    .that()
                    .resideInAnyPackage(
                            "io.taffrail.logstore..",
                            "io.taffrail.controller..",
                            "io.taffrail.broker..")
                    .should()
                    .callMethod(System.class, "currentTimeMillis")
                    .orShould()
                    .callMethod(System.class, "nanoTime")
                    .because("a simulation holds the time");

    /** The exceptions are in no simulation: they need Ratis, or a lack of file descriptors. */
    @ArchTest
    static final ArchRule FUTURES_USE_ONLY_THE_THREADS_OF_THE_NODE =
            noClasses()
                    .that()
                    .resideInAnyPackage(
                            "io.taffrail.logstore..",
                            "io.taffrail.tier..",
                            "io.taffrail.controller..",
                            "io.taffrail.broker..")
                    .and()
                    .haveNameNotMatching(".*\\.(ControllerNode|QuorumChanges|GroupCommit)")
                    .should()
                    .callMethodWhere(
                            DescribedPredicate.describe(
                                    "a thread of the JDK continues a future",
                                    call -> usesThreadOfJdk(call.getTarget())))
                    .because("a simulation holds the time and all threads");

    private static boolean usesThreadOfJdk(MethodCallTarget method) {
        boolean hasTimer = method.getName().matches("(completeOn|or)Timeout|delayedExecutor");
        boolean hasCommonPool =
                method.getName().endsWith("Async")
                        && method.getRawParameterTypes().stream()
                                .noneMatch(type -> type.isEquivalentTo(Executor.class));
        return method.getOwner().getPackageName().equals("java.util.concurrent")
                && (hasTimer || hasCommonPool);
    }

    @ArchTest
    static final ArchRule NO_CYCLES_INSIDE_THE_STORE_BELOW_ITS_DOOR =
            slices().matching("io.taffrail.logstore.(*)..").should().beFreeOfCycles();

    @ArchTest
    static final ArchRule NO_DRAWERS =
            classes()
                    .that()
                    .resideInAPackage("io.taffrail..")
                    .and()
                    .resideOutsideOfPackages("io.taffrail.api.v1..", "io.taffrail.api.internal..")
                    .should()
                    .haveSimpleNameNotEndingWith("Utils")
                    .andShould()
                    .haveSimpleNameNotEndingWith("Util")
                    .andShould()
                    .haveSimpleNameNotEndingWith("Helper")
                    .because("what is in it belongs on the type it serves");
}

// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cluster.longrun;

import static io.taffrail.cluster.longrun.GreedyTraffic.GREEDY;
import static io.taffrail.cluster.longrun.PausedQueue.PARKED;
import static io.taffrail.cluster.longrun.ReminderTraffic.REMINDERS;
import static io.taffrail.cluster.longrun.StorageTraffic.HISTORY;
import static io.taffrail.cluster.longrun.StorageTraffic.QUIET_TABLE;
import static io.taffrail.cluster.longrun.StorageTraffic.TABLE;
import static io.taffrail.cluster.longrun.WebhookTraffic.WEBHOOKS;
import static io.taffrail.conformance.PackageTraffic.DEAD_JOBS;
import static io.taffrail.conformance.PackageTraffic.EVENTS;
import static io.taffrail.conformance.PackageTraffic.JOBS;
import static io.taffrail.conformance.PackageTraffic.PAYMENTS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.taffrail.client.Admin;
import io.taffrail.client.ClientSettings;
import io.taffrail.client.Consumer;
import io.taffrail.client.Credentials;
import io.taffrail.client.PartitionRef;
import io.taffrail.client.Producer;
import io.taffrail.client.ProducerRecord;
import io.taffrail.client.StartFrom;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.admin.NewTopic;
import io.taffrail.client.admin.QueueSettings;
import io.taffrail.client.admin.TaskName;
import io.taffrail.client.admin.TaskState;
import io.taffrail.client.admin.TopicSummary;
import io.taffrail.cluster.ClusterContent;
import io.taffrail.cluster.ClusterNode;
import io.taffrail.cluster.ClusterOptions;
import io.taffrail.cluster.ClusterProcesses;
import io.taffrail.cluster.LoggedErrors;
import io.taffrail.cluster.Observer;
import io.taffrail.cluster.Operator;
import io.taffrail.cluster.Workload;
import io.taffrail.cluster.faults.BitFlip;
import io.taffrail.cluster.faults.BrokerComesAndGoes;
import io.taffrail.cluster.faults.Fault;
import io.taffrail.cluster.faults.FaultyCluster;
import io.taffrail.cluster.faults.FullDisk;
import io.taffrail.cluster.faults.NetworkFaults;
import io.taffrail.cluster.faults.NodeFaults;
import io.taffrail.conformance.PackageTraffic;
import io.taffrail.gateway.KafkaTraffic;
import io.taffrail.gateway.KafkaTransactionTraffic;
import io.taffrail.model.HostPort;
import io.taffrail.model.access.AccessChange;
import io.taffrail.model.access.AccessRule;
import io.taffrail.node.NodeProcess;
import io.taffrail.node.Release;
import io.taffrail.node.ReleasedBuild;
import io.taffrail.node.security.SecurityFiles;
import io.taffrail.node.storage.Mount;
import io.taffrail.testseed.BuildSlice;
import io.taffrail.testsupport.FreePorts;
import io.taffrail.workload.Deadline;
import io.taffrail.workload.RecordBook;
import io.taffrail.workload.Traffic;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.assertj.core.api.AutoCloseableSoftAssertions;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * All features at once on three secured nodes, which begin as the released build. After the
 * upgrade, faults follow each other for {@code -Dsoak.minutes} (60), and at least until each has
 * happened. Then a standby is promoted, and a new cluster is restored from the backups. {@code
 * -Dtest.slice} determines their order.
 */
class LongRunIT {
    private static final int NODES = 3;
    private static final int ON_SMALL_DISK = 2;

    /** Node with a wrong clock and other defaults. */
    private static final int ODD = 1;

    /** Time for which a reader may fall behind. */
    private static final Duration RETENTION = Duration.ofMinutes(2);

    private static final List<Fault> PAUSES =
            List.of(NodeFaults.PAUSED_LEADER, NodeFaults.PAUSED_CONTROLLER);

    private static final Set<String> COMPACTED = Set.of(TABLE, QUIET_TABLE);
    private static final List<String> MIRRORED =
            List.of(
                    EVENTS,
                    PAYMENTS,
                    JOBS,
                    DEAD_JOBS,
                    KafkaTraffic.TOPIC,
                    KafkaTransactionTraffic.TOPIC,
                    TABLE,
                    HISTORY,
                    WEBHOOKS);

    private final AutoCloseableSoftAssertions checks = new AutoCloseableSoftAssertions();
    private final Random random = BuildSlice.random();
    private final Map<Integer, HostPort> kafkaAddresses = new TreeMap<>();
    @TempDir private Path folder;
    private SecurityFiles security;
    private ClusterProcesses cluster;
    private Observer observer;
    private String password; // of the user "shop", after its name
    private WebhookTraffic webhooks;
    private int rounds;

    @Test
    @Tag("soak")
    void allFeaturesTogetherLoseNothingAndLeakNothing() throws Exception {
        try (checks) {
            run();
        }
    }

    /** Goes on after a failure, which would otherwise hide the others until the next run. */
    private void check(ThrowingCallable check) {
        checks.assertThatCode(check).doesNotThrowAnyException();
    }

    private void run() throws Exception {
        assumeTrue(ClusterProcesses.canRelay(), "relays need Linux to tell nodes apart");
        System.err.printf("data and logs, if it fails: %s%n", folder);
        Map<String, String> wrongClock = WrongClock.ahead(3);
        List<String> released = ReleasedBuild.of(Release.latest()).java();
        PackageTraffic packages = PackageTraffic.install(folder);
        security = SecurityFiles.create(folder);
        Path small = Files.createDirectories(folder.resolve("node-" + ON_SMALL_DISK + "/data"));
        Mount disk = Mount.tmpfs(small, 400_000_000);
        ClusterContent content;
        TaskName pending;
        try (disk;
                ClusterProcesses started =
                        ClusterProcesses.start(folder, options(), node -> node.use(released));
                Observer watching = new Observer(started, security.administrator());
                StandbyRegion standby =
                        new StandbyRegion(folder.resolve("standby"), security, MIRRORED)) {
            cluster = started;
            observer = watching;
            upgrade(wrongClock);
            Instant upgraded = Instant.now();
            createTopicsAndRules();
            Usage usage = runTraffic(packages, standby);
            check(this::requireAgedTopics);
            check(usage::requireFlat);

            pending = endRetentionAndSchedule();
            content = contentOf(cluster);
            check(() -> standby.promote(content, COMPACTED));
            check(() -> webhooks.requireKnownAt(standby.api()));
            operate(cluster, "backup", "now");
            checks.assertThat(LoggedErrors.since(upgraded, folder)).isEmpty();
        }
        requireRestored(content, pending);
    }

    private Usage runTraffic(PackageTraffic packages, StandbyRegion standby) throws Exception {
        try (Traffic traffic = new Traffic()) {
            StorageTraffic storage = startClients(traffic, packages);
            GreedyTraffic greedy = new GreedyTraffic();
            greedy.start(traffic, TaffrailClient.connect(asUser(cluster, createGreedyUser())));
            PausedQueue paused =
                    new PausedQueue(TaffrailClient.connect(settings(security.administrator())));
            paused.start(traffic);
            standby.follow(cluster.bootstrap());
            Usage usage = runFaults(traffic);
            check(greedy::requireThrottled);
            paused.resume();
            check(traffic::finish);
            check(() -> requireFewRepetitions(traffic.book()));
            for (String queue : List.of(JOBS, REMINDERS, PARKED)) {
                check(() -> requireFinishedQueue(queue));
            }
            check(() -> storage.requireCompacted(RETENTION));
            return usage;
        }
    }

    private ClusterOptions options() {
        return ClusterOptions.combined(NODES)
                .withRelays()
                .with(security.settings().toArray(String[]::new))
                .with(
                        Workload.RACKS,
                        "audit.file=" + folder.resolve("audit-{id}.log"),
                        "disk.reserve.bytes=30000000",
                        "journal.bytes=4000000",
                        "api.connection.max.age.ms=90000",
                        "retention.interval.ms=5000",
                        "topic.segment.ms=15000",
                        "topic.delete.retention.ms=" + RETENTION.toMillis());
    }

    /** Returns the settings that the nodes get after the upgrade. */
    private List<String> newSettings(int node) {
        return List.of(
                "tier.store=" + store(),
                "tier.sweep.interval.ms=60000",
                "backup.interval.ms=10000",
                "backup.retention.ms=60000",
                "scrub.interval.ms=200",
                "kafka.listen=" + kafkaAddresses.computeIfAbsent(node, id -> FreePorts.next()));
    }

    private Path store() {
        return folder.resolve("store");
    }

    private Admin admin() {
        return observer.through(0).admin();
    }

    private ClientSettings settings(Credentials credentials) {
        return ClientSettings.of(cluster.bootstrap()).withCredentials(credentials);
    }

    private void upgrade(Map<String, String> wrongClock) throws Exception {
        Files.createDirectory(store());
        try (Workload workload =
                beginRound().withTransactions(FaultyCluster.topic("invoices", NODES, 0))) {
            for (ClusterNode node : cluster.nodes()) {
                workload.awaitProgress();
                assertThat(node.terminate()).as("exit code of node " + node.id()).isZero();
                node.process().use(NodeProcess.presentProgram());

                node.start();
                awaitInSync(workload);
            }
            admin().finalizeFeatureLevel(false).join();
            for (ClusterNode node : cluster.nodes()) {
                newSettings(node.id()).forEach(node.process()::set);
            }
            cluster.node(ODD).process().environment(wrongClock);
            cluster.node(ODD).process().set("topic.retention.ms=1000");
            cluster.node(ODD).process().set("topic.segment.ms=5000");
            NodeFaults.ROLLING_RESTART.strike(new Fault.Stage(cluster, observer, workload));
            workload.awaitProgress();
            endRound(workload);
        }
        assertThat(cluster.node(ODD).process().log()).contains("ahead of those of other brokers");
    }

    private void createTopicsAndRules() {
        String retentionMs = Long.toString(RETENTION.toMillis());
        for (String name :
                List.of(
                        EVENTS,
                        PAYMENTS,
                        JOBS,
                        REMINDERS,
                        WEBHOOKS,
                        KafkaTraffic.TOPIC,
                        KafkaTransactionTraffic.TOPIC)) {
            create(name, 6, Map.of("retention.ms", retentionMs));
        }
        for (String name : List.of(GREEDY, PARKED)) {
            create(name, 1, Map.of("retention.ms", retentionMs));
        }
        for (String name : List.of(DEAD_JOBS, REMINDERS + ".dead", PARKED + ".dead")) {
            create(name, 1, Map.of("segment.ms", "86400000")); // dead letters stay
        }
        create(TABLE, 1, Map.of("cleanup.policy", "compact", "min.compaction.lag.ms", retentionMs));
        create(
                HISTORY,
                1,
                Map.of(
                        "retention.ms",
                        retentionMs,
                        "remote.storage.enable",
                        "true",
                        "local.retention.ms",
                        "1000"));
        create(QUIET_TABLE, 1, Map.of("cleanup.policy", "compact"));
        for (String queue : List.of(JOBS, REMINDERS)) {
            admin().createQueue(queue, QueueSettings.of(queue), StartFrom.earliest()).join();
        }
        password =
                operate(
                                cluster,
                                "user",
                                "create",
                                "shop",
                                "--read",
                                "*",
                                "--write",
                                "*",
                                "--group",
                                "*",
                                "--work",
                                REMINDERS,
                                "--transactional-id",
                                "kafka-*")
                        .strip();
        admin().alterAccess(
                        AccessChange.add(
                                AccessRule.parse("token:shop", "alter", "group:" + REMINDERS)))
                .join();
        for (String principal : List.of("cert:service", "token:kafka")) {
            admin().alterAccess(
                            AccessChange.add(
                                    AccessRule.parse(principal, "read", "topic:*"),
                                    AccessRule.parse(principal, "write", "topic:*"),
                                    AccessRule.parse(principal, "read", "group:*")))
                    .join();
        }
    }

    /** Returns its password. */
    private String createGreedyUser() {
        String created = operate(cluster, "user", "create", GREEDY, "--write", GREEDY).strip();
        operate(
                cluster,
                "quota",
                "set",
                "token:" + GREEDY,
                "--bytes-in",
                GreedyTraffic.QUOTA_BYTES_PER_SECOND);
        return created;
    }

    /** Runs a command as the administrator, and returns its output. */
    private String operate(ClusterProcesses on, Object... words) {
        Credentials files = security.administrator();
        return new Operator(on)
                .done(
                        Operator.arguments(
                                List.of(words),
                                "--tls-ca",
                                files.tlsCa().orElseThrow(),
                                "--tls-cert",
                                files.tlsCert().orElseThrow(),
                                "--tls-key",
                                files.tlsKey().orElseThrow()))
                .out();
    }

    private ClientSettings asUser(ClusterProcesses of) {
        return asUser(of, password);
    }

    private ClientSettings asUser(ClusterProcesses of, String token) {
        return ClientSettings.of(of.bootstrap())
                .withCredentials(
                        Credentials.NONE
                                .withCa(security.node().tlsCa().orElseThrow())
                                .withToken(token));
    }

    private void create(String name, int partitions, Map<String, String> settings) {
        NewTopic topic = topic(name, partitions, random.nextInt(NODES));
        for (Map.Entry<String, String> setting : settings.entrySet()) {
            topic = topic.withConfig(setting.getKey(), setting.getValue());
        }
        admin().createTopic(topic).join();
    }

    /** Each topic needs a retention of its own, because the odd node has another default. */
    private static NewTopic topic(String name, int partitions, int firstLeader) {
        return FaultyCluster.topic(name, partitions, firstLeader).withConfig("retention.ms", "-1");
    }

    private StorageTraffic startClients(Traffic traffic, PackageTraffic packages) throws Exception {
        Credentials service = security.authority().issueClient("service");
        packages.start(traffic, cluster.bootstrap(), service);
        String kafka =
                kafkaAddresses.values().stream()
                        .map(HostPort::toString)
                        .collect(Collectors.joining(","));
        Path ca = service.tlsCa().orElseThrow();
        KafkaTraffic.start(
                traffic,
                kafka,
                ca,
                security.token("kafka", Instant.now().plus(Duration.ofDays(1))));
        KafkaTransactionTraffic.start(traffic, kafka, ca, password);
        ReminderTraffic.start(traffic, asUser(cluster));
        webhooks =
                new WebhookTraffic(
                        traffic,
                        cluster.nodes().stream().map(ClusterNode::api).toList(),
                        security.administrator());
        webhooks.start(traffic);
        TaffrailClient client = TaffrailClient.connect(settings(service));
        traffic.closeLater(client::close);
        StorageTraffic storage = new StorageTraffic(traffic, client);
        storage.start();
        traffic.awaitProgress();
        return storage;
    }

    /** Restarts nodes only in the first half, because a restart would hide a leak. */
    private Usage runFaults(Traffic traffic) throws Exception {
        Duration half =
                Collections.max(
                        List.of(
                                RETENTION,
                                Duration.ofMinutes(Long.getLong("soak.minutes", 60)).dividedBy(2)));
        Instant middle = Instant.now().plus(half);
        do {
            for (Fault fault : faults(List.of(NodeFaults.values()))) {
                survive(fault, traffic);
            }
        } while (Instant.now().isBefore(middle));

        warmUp(traffic);
        Instant end = Instant.now().plus(half);
        Usage usage = new Usage(RETENTION.plusMinutes(1));
        do {
            for (Fault fault : faults(PAUSES)) {
                check(() -> survive(fault, traffic));
                usage.sample(cluster, store());
            }
        } while (Instant.now().isBefore(end));
        return usage;
    }

    /**
     * Lets the nodes take the memory and threads that they allocate on first use. A node that has
     * just restarted leads almost nothing, so it is no baseline.
     */
    private void warmUp(Traffic traffic) throws Exception {
        for (ClusterNode node : cluster.nodes()) {
            fillTailBuffer(node.id());
        }
        for (Fault fault : faults(PAUSES)) {
            survive(fault, traffic);
        }
    }

    /**
     * Fills a node's ring of recent appends, which takes its 8 MiB on first use. At this run's low
     * rate, that would look like a leak for ten minutes.
     */
    private void fillTailBuffer(int node) {
        String name = "filler-" + node;
        admin().createTopic(topic(name, 1, node)).join();
        try (Producer producer = observer.through(node).newProducer()) {
            for (int i = 0; i < 150; i++) {
                producer.send(ProducerRecord.of(name, new byte[60_000])).join();
            }
        }
        admin().deleteTopic(name).join();
    }

    private List<Fault> faults(List<Fault> ofNodes) {
        int newcomer = NODES + rounds;
        List<Fault> faults = new ArrayList<>(ofNodes);
        faults.addAll(List.of(NetworkFaults.values()));
        faults.add(new FullDisk(ON_SMALL_DISK));
        faults.add(new BitFlip(random.nextInt(NODES)));
        faults.add(new BrokerComesAndGoes(newcomer, newSettings(newcomer)));
        Collections.shuffle(faults, random);
        return faults;
    }

    /** Runs a fault with a topic of its own, which is deleted afterwards. */
    private void survive(Fault fault, Traffic traffic) throws Exception {
        String name;
        try (Workload workload = beginRound()) {
            name = workload.name();
            workload.awaitProgress();
            System.err.println(Instant.now() + " " + name + ": " + fault);
            fault.strike(new Fault.Stage(cluster, observer, workload));
            endRound(workload);
        }
        admin().deleteTopic(name).join();
        traffic.awaitProgress();
    }

    private Workload beginRound() {
        NewTopic topic = topic("round-" + rounds++, NODES, random.nextInt(NODES));
        return Workload.begin(
                        settings(security.administrator()), id -> cluster.node(id).data(), topic)
                .withGroup();
    }

    private void endRound(Workload workload) throws Exception {
        awaitInSync(workload);
        assertThat(workload.judge()).isEmpty();
        assertThat(workload.failures()).isEmpty();
    }

    /**
     * Waits for the other topics too, so that the next fault leaves each partition two replicas.
     */
    private void awaitInSync(Workload workload) throws Exception {
        for (ClusterNode node : cluster.nodes()) {
            observer.awaitInSync(node.id(), workload.name());
        }
        for (TopicSummary topic : admin().listTopics("", true).join()) {
            observer.awaitInSync(0, topic.topic());
        }
    }

    /**
     * Allows groups and the queue to repeat the records whose confirmation a fault has prevented.
     */
    private static void requireFewRepetitions(RecordBook book) {
        System.err.println(book.counts());
        assertThat(book.counts())
                .containsOnlyKeys(
                        EVENTS,
                        PAYMENTS,
                        JOBS,
                        DEAD_JOBS,
                        REMINDERS,
                        KafkaTraffic.TOPIC,
                        KafkaTransactionTraffic.TOPIC,
                        TABLE,
                        HISTORY,
                        WEBHOOKS,
                        GREEDY)
                .allSatisfy((topic, count) ->
                        assertThat(20 * count.repetitions()).as(topic).isLessThan(count.records()));
    }

    private void requireFinishedQueue(String queue) throws Exception {
        Deadline.require(
                queue + " has no open tasks",
                () ->
                        admin().describeQueue(queue).join().partitions().stream()
                                .allMatch(partition -> partition.open() == 0));
        assertThat(admin().describeQueue(queue).join().expiredTotal()).isZero();
    }

    /** Proves that retention has deleted records, and that a reader has needed the object store. */
    private void requireAgedTopics() throws IOException {
        try (Consumer consumer = observer.through(0).newConsumer()) {
            List<PartitionRef> partitions =
                    Stream.of(EVENTS, PAYMENTS, JOBS, KafkaTraffic.TOPIC, HISTORY)
                            .map(topic -> PartitionRef.of(topic, 0))
                            .toList();
            assertThat(consumer.beginningOffsets(partitions)).doesNotContainValue(0L);
        }
        double downloaded = 0;
        for (ClusterNode node : cluster.nodes()) {
            downloaded += node.process().metric("taffrail_tier_downloaded_bytes_total");
        }
        assertThat(downloaded).as("bytes from the object store").isPositive();
    }

    /** Keeps all records from now on, and returns a job that is due tomorrow. */
    private TaskName endRetentionAndSchedule() throws Exception {
        for (TopicSummary topic : admin().listTopics().join()) {
            admin().alterTopicConfig(topic.topic(), Map.of("retention.ms", "-1"), Set.of()).join();
        }
        operate(cluster, "backup", "now"); // outlasts a deletion that has begun
        try (TaffrailClient client = TaffrailClient.connect(asUser(cluster))) {
            return TaskName.of(
                    client.newProducer()
                            .send(
                                    ProducerRecord.of(REMINDERS, "key", "tomorrow")
                                            .withDeliverAt(Instant.now().plus(Duration.ofDays(1))))
                            .join());
        }
    }

    private ClusterContent contentOf(ClusterProcesses of) throws Exception {
        try (TaffrailClient client = TaffrailClient.connect(asUser(of))) {
            return ClusterContent.of(client, COMPACTED);
        }
    }

    /** Restores three new nodes, and reads them with the old password. */
    private void requireRestored(ClusterContent content, TaskName pending) throws Exception {
        Path home = folder.resolve("restored");
        ClusterOptions options =
                ClusterOptions.combined(NODES)
                        .with(security.settings().toArray(String[]::new))
                        .with("tier.store=" + store());
        try (ClusterProcesses restored = ClusterProcesses.start(home, options);
                TaffrailClient client = TaffrailClient.connect(asUser(restored))) {
            operate(restored, "cluster", "restore", "--take-over", "--yes");

            assertThat(content.records()).containsKeys(EVENTS, HISTORY, TABLE, REMINDERS);
            assertThat(content.offsets()).isNotEmpty();
            ClusterContent copy = contentOf(restored);
            assertThat(copy.records()).isEqualTo(content.records());
            assertThat(copy.offsets()).isEqualTo(content.offsets());
            assertThat(client.admin().describeTask(REMINDERS, pending).join().state())
                    .isIn(TaskState.UNREAD, TaskState.DELAYED);
            assertThat(LoggedErrors.since(Instant.EPOCH, home)).isEmpty();
        }
    }
}

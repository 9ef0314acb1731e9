// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node.config;

import io.taffrail.api.transport.TrustedProxies;
import io.taffrail.broker.coordinator.state.GroupLimits;
import io.taffrail.model.HostPort;
import io.taffrail.model.config.TopicSetting;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Table of all configuration keys. {@code docs/reference/configuration.md} is generated from it.
 */
final class ConfigTable {
    private static final Duration MILLISECOND = Duration.ofMillis(1);
    private static final long MIB = 1 << 20;

    static final ConfigKey<Integer> NODE_ID =
            new ConfigKey<>(
                    "node.id",
                    ConfigValueType.count(0, 999_999_999),
                    "0",
                    "Number of this node, unique in the cluster. The data directory is bound to"
                            + " it.");

    /** Empty means {@code auto}. */
    static final ConfigKey<Optional<Set<NodeRole>>> ROLES =
            new ConfigKey<>(
                    "roles",
                    ConfigValueType.orAuto(ConfigValueType.someOf(NodeRole.class)),
                    "broker,controller",
                    "Roles of this node. A broker stores replicas and serves clients. A"
                            + " controller votes on the cluster's metadata. auto: a broker, and"
                            + " also a controller if `controllers` lists this node or is empty."
                            + " So all nodes can have the same value.");

    static final ConfigKey<Optional<String>> RACK =
            new ConfigKey<>(
                    "rack",
                    ConfigValueType.optionalName(),
                    "",
                    "Failure domain of this node, such as its rack or availability zone. The"
                            + " replicas of a partition are spread over racks.");
    static final ConfigKey<LogFormat> LOG_FORMAT =
            new ConfigKey<>(
                    "log.format",
                    ConfigValueType.oneOf(LogFormat.class),
                    "text",
                    "Format of the node's own log lines: text for people, or JSON with one"
                            + " object in each line.");

    static final ConfigKey<Optional<URI>> TRACES_ENDPOINT =
            new ConfigKey<>(
                    "traces.endpoint",
                    ConfigValueType.httpAddress(),
                    "",
                    "OpenTelemetry collector that receives traces of produce and fetch requests"
                            + " as OTLP over HTTP, such as `http://localhost:4318`. Empty: no"
                            + " traces. See [traces](../operate/traces.md).");
    static final ConfigKey<Double> TRACES_RATIO =
            new ConfigKey<>(
                    "traces.ratio",
                    ConfigValueType.ratio(),
                    "1",
                    "Part of the requests that are traced if the client has not decided it: 0.01"
                            + " is one of a hundred.");

    static final ConfigKey<HostPort> API_LISTEN =
            new ConfigKey<>(
                    "api.listen",
                    ConfigValueType.listenAddress(),
                    "127.0.0.1:9650",
                    "Address on which the node accepts gRPC and plain HTTP from clients, and gRPC"
                            + " from other nodes.");
    static final ConfigKey<Optional<HostPort>> API_ADVERTISED =
            new ConfigKey<>(
                    "api.advertised",
                    ConfigValueType.advertisedAddress(),
                    "",
                    "Address at which clients and other nodes reach `api.listen`. Empty: the"
                            + " same address, or for 0.0.0.0 and [::] that of this node in `controllers`.");
    static final ConfigKey<HostPort> RAFT_LISTEN =
            new ConfigKey<>(
                    "raft.listen",
                    ConfigValueType.listenAddress(),
                    "127.0.0.1:9651",
                    "Address on which a controller accepts Raft connections from the other"
                            + " controllers.");
    static final ConfigKey<HostPort> HTTP_LISTEN =
            new ConfigKey<>(
                    "http.listen",
                    ConfigValueType.listenAddress(),
                    "127.0.0.1:9652",
                    "Address of the HTTP server with `/metrics`, `/healthz` and `/readyz`.");
    static final ConfigKey<Boolean> INSECURE_LISTEN =
            new ConfigKey<>(
                    "insecure.listen",
                    ConfigValueType.flag(),
                    "false",
                    "Whether a node that does not enforce TLS may listen on addresses "
                            + "that other machines can reach. Every program that reaches the ports "
                            + "can then read, write and delete all data.");

    static final ConfigKey<List<ControllerAddress>> CONTROLLERS =
            new ConfigKey<>(
                    "controllers",
                    ConfigValueType.controllers(),
                    "",
                    "Controllers of the cluster, the same list on every node. A new controller"
                            + " for an existing cluster must list itself too, and waits until it"
                            + " is added. Empty: this node is the only controller.");
    static final ConfigKey<Duration> ELECTION_TIMEOUT =
            new ConfigKey<>(
                    "raft.election.timeout.ms",
                    ConfigValueType.millis(Duration.ofMillis(100), Duration.ofMinutes(1)),
                    "400",
                    "Minimum time without contact to the active controller after which another"
                            + " controller may replace it. Must be much longer than the delays"
                            + " of network and disk, and the same on every controller.");
    static final ConfigKey<Duration> SESSION_TIMEOUT =
            new ConfigKey<>(
                    "session.timeout.ms",
                    ConfigValueType.millis(Duration.ofMillis(500), Duration.ofMinutes(5)),
                    "3000",
                    "Time without a heartbeat from a broker after which its leaderships move to"
                            + " other brokers. Must be the same on every controller.");
    static final ConfigKey<Integer> DEFAULT_PARTITIONS =
            new ConfigKey<>(
                    "default.partitions",
                    ConfigValueType.count(1, 100_000),
                    "1",
                    "Number of partitions of a new topic, if its creator sets none.");
    static final ConfigKey<Integer> DEFAULT_REPLICATION_FACTOR =
            new ConfigKey<>(
                    "default.replication.factor",
                    ConfigValueType.count(0, 127),
                    "0",
                    "Number of replicas of each partition of a new topic, if its creator sets"
                            + " none. 0: three. With fewer brokers, the topic starts with fewer replicas and grows when brokers join.");

    static final ConfigKey<Duration> REPLICA_LAG =
            new ConfigKey<>(
                    "replica.lag.ms",
                    ConfigValueType.millis(Duration.ofMillis(500), Duration.ofMinutes(5)),
                    "5000",
                    "Time that a follower may stay behind its leader's log end before it is"
                            + " removed from the ISR.");
    static final ConfigKey<Long> CATCH_UP_RATE =
            new ConfigKey<>(
                    "replica.catch.up.bytes.per.second",
                    ConfigValueType.byteRate(0, 1L << 40),
                    Long.toString(100 * MIB),
                    "Maximum rate at which this broker receives data for all its replicas that"
                            + " are not in sync, unless a reassignment sets another limit. 0: no"
                            + " limit.");

    static final ConfigKey<Optional<Integer>> MAX_BROKER_REPLICAS =
            new ConfigKey<>(
                    "broker.max.replicas",
                    ConfigValueType.orAuto(ConfigValueType.count(1, Integer.MAX_VALUE)),
                    "auto",
                    "Maximum number of replicas on this broker. New topics, partitions and"
                            + " reassignments above it are refused; existing replicas still open."
                            + " auto: 12 for each MiB of heap.");

    static final ConfigKey<Optional<Integer>> MAX_CLUSTER_REPLICAS =
            new ConfigKey<>(
                    "cluster.max.replicas",
                    ConfigValueType.orAuto(ConfigValueType.count(1, Integer.MAX_VALUE)),
                    "auto",
                    "Maximum number of replicas in the cluster, whose metadata every node holds."
                            + " The lowest value of the brokers and the active controller applies."
                            + " auto: 64 for each MiB of heap.");

    static final ConfigKey<Path> DATA_DIR =
            new ConfigKey<>(
                    "data.dir",
                    ConfigValueType.directory(),
                    "./data",
                    "Directory for all data of this node. It is created and formatted if it is"
                            + " missing or empty. The node does not start if the directory"
                            + " belongs to another node.");
    static final ConfigKey<Long> DISK_RESERVE =
            new ConfigKey<>(
                    "disk.reserve.bytes",
                    ConfigValueType.bytes(0, 1L << 50),
                    Long.toString(256 * MIB),
                    "Free space on the disk of `data.dir` below which appends are refused."
                            + " Reads, retention and metadata changes continue. Groups and queues may use an eighth of it.");
    static final ConfigKey<Long> JOURNAL_SIZE =
            new ConfigKey<>(
                    "journal.bytes",
                    ConfigValueType.bytes(64 << 10, 16L << 30),
                    Long.toString(256 * MIB),
                    "Maximum size of the journal, in which one fsync serves the small appends of"
                            + " all partitions. It takes at most a sixteenth of the disk. A larger"
                            + " one saves fsyncs, and takes longer to replay after a crash.");
    static final ConfigKey<Boolean> REPLACE_LOST_DISKS =
            new ConfigKey<>(
                    "auto.replace.lost.disk",
                    ConfigValueType.flag(),
                    "false",
                    "Whether a broker that starts with an empty disk instead of its old one is"
                            + " filled again at once. Otherwise it waits until `taffrail cluster"
                            + " replace-disk` confirms that the old disk is lost, and not only"
                            + " unmounted. Controllers read this setting.");
    static final ConfigKey<Duration> RETENTION_INTERVAL =
            interval(
                    "retention.interval.ms",
                    30_000,
                    "Time between checks of the age and size of logs.");
    static final ConfigKey<Duration> COMPACTION_INTERVAL =
            interval(
                    "compaction.interval.ms",
                    15_000,
                    "Time between compactions of logs with `cleanup.policy=compact`.");
    static final ConfigKey<Duration> CHECKPOINT_INTERVAL =
            interval(
                    "checkpoint.interval.ms",
                    30_000,
                    "Time between two checkpoints of a log that is in use. After a third of it without appends, a log is forced and releases its files.");
    static final ConfigKey<Duration> SCRUB_INTERVAL =
            interval(
                    "scrub.interval.ms",
                    1_000,
                    "Time between verifications of 4 MiB of stored data. It is longer while the disk is busy.");

    static final ConfigKey<Integer> MAX_CONNECTIONS =
            new ConfigKey<>(
                    "api.max.connections",
                    ConfigValueType.count(1, 1_000_000),
                    "10000",
                    "Maximum number of connections from clients and other brokers. Further ones"
                            + " are closed at once.");
    static final ConfigKey<Optional<Integer>> MAX_ADDRESS_CONNECTIONS =
            new ConfigKey<>(
                    "api.max.address.connections",
                    ConfigValueType.orAuto(ConfigValueType.count(1, 1_000_000)),
                    "auto",
                    "Maximum number of connections from one IP address. auto: 1000 if the"
                            + " node enforces TLS, otherwise no limit. For a client behind one of `api.trusted.proxies`, it limits the open calls.");
    static final ConfigKey<TrustedProxies> TRUSTED_PROXIES =
            new ConfigKey<>(
                    "api.trusted.proxies",
                    ConfigValueType.withReason(
                            "empty, or IP addresses and ranges such as 10.0.3.0/24, separated by commas",
                            TrustedProxies::parse),
                    "",
                    "[Proxies](../install/proxies.md) that name their clients in X-Forwarded-For. Limits and the audit log then apply to these clients.");
    static final ConfigKey<Integer> MAX_STREAMS =
            new ConfigKey<>(
                    "api.max.streams.per.connection",
                    ConfigValueType.count(1, 1_000_000),
                    "10000",
                    "Maximum number of simultaneous calls on one connection. Clients delay"
                            + " further calls.");
    static final ConfigKey<Long> MAX_REQUEST =
            new ConfigKey<>(
                    "api.max.request.bytes",
                    ConfigValueType.bytes(1 << 10, 256 * MIB),
                    Long.toString(32 * MIB),
                    "Maximum size of a message from a client. Must be larger than every topic's"
                            + " `max.message.bytes`.");
    static final ConfigKey<Duration> CONNECTION_AGE =
            new ConfigKey<>(
                    "api.connection.max.age.ms",
                    ConfigValueType.millis(Duration.ofSeconds(1), Duration.ofDays(365)),
                    "1800000",
                    "Age at which clients are asked to open a new connection, so that they"
                            + " spread over new nodes. Varies by up to 10 %.");
    static final ConfigKey<Duration> STOP_GRACE =
            new ConfigKey<>(
                    "api.stop.grace.ms",
                    ConfigValueType.millis(Duration.ZERO, Duration.ofHours(1)),
                    "10000",
                    "Maximum time that a stopping node waits for calls to end before it cancels"
                            + " them. If you raise it, also raise the time after which systemd or the container's runtime kills the node.");

    static final ConfigKey<Optional<Integer>> MAX_PRODUCERS =
            new ConfigKey<>(
                    "produce.max.producers",
                    ConfigValueType.orAuto(ConfigValueType.count(1, Integer.MAX_VALUE)),
                    "auto",
                    "Maximum number of idempotent producers that this broker remembers. A producer"
                            + " counts once for each replica with its records. One partition"
                            + " gets at most four fifths of what the others leave, and at most"
                            + " 150,000. A further producer replaces one that was idle for 10"
                            + " minutes, or is refused. auto: 128 for each MiB of heap.");

    static final ConfigKey<Optional<Integer>> MAX_IDEMPOTENCY_KEYS =
            new ConfigKey<>(
                    "produce.max.idempotency.keys",
                    ConfigValueType.orAuto(ConfigValueType.count(1, Integer.MAX_VALUE)),
                    "auto",
                    "Maximum number of idempotency keys that this broker remembers, at 32 bytes each. One topic gets at most four fifths of what the others leave, and one partition at most 4,194,304. Further keys are refused until some expire. auto: 4,096 for each MiB of heap.");

    static final ConfigKey<Long> PRODUCE_WAITING =
            new ConfigKey<>(
                    "produce.waiting.bytes.per.stream",
                    ConfigValueType.bytes(1 << 10, 1L << 30),
                    Long.toString(8 * MIB),
                    "Maximum size of the data that was received on one stream and is not in the"
                            + " log yet. Above it, the node reads no more from the stream until"
                            + " some of the data is written.");
    static final ConfigKey<Long> FETCH_RESPONSE =
            new ConfigKey<>(
                    "fetch.max.response.bytes",
                    ConfigValueType.bytes(1 << 10, 256 * MIB),
                    Long.toString(8 * MIB),
                    "Maximum size of a fetch response, even if the client asks for more. A"
                            + " single batch may be larger.");
    static final ConfigKey<Optional<Long>> GROUPS_MEMORY =
            new ConfigKey<>(
                    "groups.max.bytes",
                    ConfigValueType.orAuto(ConfigValueType.bytes(4 * MIB, 1L << 40)),
                    "auto",
                    "Maximum memory for the consumer groups that this broker coordinates: two thirds for groups and positions, a sixth for members, and a sixth for waiting requests. Above it, new groups and members are refused, and existing ones continue. auto: 3/16 of the heap.");
    static final ConfigKey<Optional<Long>> QUEUES_MEMORY =
            new ConfigKey<>(
                    "queues.max.bytes",
                    ConfigValueType.orAuto(ConfigValueType.bytes(4 * MIB, 1L << 40)),
                    "auto",
                    "Maximum memory for the work queues that this broker coordinates. One queue gets about 900 open tasks for each MiB. At the limit, later records wait, and open tasks continue. auto: an eighth of the heap.");
    static final ConfigKey<Duration> TRANSACTION_TIMEOUT =
            new ConfigKey<>(
                    "transactions.max.timeout.ms",
                    ConfigValueType.millis(
                            Duration.ofSeconds(1), Duration.ofMillis(GroupLimits.MAX_STAGED_MS)),
                    Integer.toString(GroupLimits.MAX_TRANSACTION_MS),
                    "Maximum time for which a transaction may stay open and hold up readers, even if"
                            + " its writer has chosen a longer timeout. A Kafka client with a longer `transaction.timeout.ms` is refused. Should be the same on every broker.");
    static final ConfigKey<Long> FETCH_BUFFER =
            new ConfigKey<>(
                    "fetch.buffer.bytes",
                    ConfigValueType.bytes(MIB, 1L << 40),
                    Long.toString(256 * MIB),
                    "Maximum memory for all fetch responses that wait for slow clients. The node"
                            + " uses at most half of its direct memory, and logs a message if"
                            + " this value is larger. The direct memory is as large as the heap"
                            + " (`-Xmx`, by default a quarter of the machine's memory) unless"
                            + " `-XX:MaxDirectMemorySize` is set.");

    /** Sections in the order of the documentation. */
    static final List<ConfigSection> SECTIONS =
            List.of(
                    new ConfigSection(
                            "The node",
                            List.of(
                                    NODE_ID,
                                    ROLES,
                                    RACK,
                                    LOG_FORMAT,
                                    TRACES_ENDPOINT,
                                    TRACES_RATIO)),
                    new ConfigSection(
                            "Addresses",
                            List.of(
                                    API_LISTEN,
                                    API_ADVERTISED,
                                    RAFT_LISTEN,
                                    HTTP_LISTEN,
                                    INSECURE_LISTEN)),
                    RestConfigKeys.SECTION,
                    KafkaConfigKeys.SECTION,
                    SecurityConfigKeys.SECTION,
                    new ConfigSection(
                            "The cluster",
                            List.of(
                                    CONTROLLERS,
                                    ELECTION_TIMEOUT,
                                    SESSION_TIMEOUT,
                                    DEFAULT_PARTITIONS,
                                    DEFAULT_REPLICATION_FACTOR)),
                    new ConfigSection(
                            "Replication",
                            List.of(
                                    REPLICA_LAG,
                                    CATCH_UP_RATE,
                                    MAX_BROKER_REPLICAS,
                                    MAX_CLUSTER_REPLICAS)),
                    new ConfigSection(
                            "The disk",
                            List.of(
                                    DATA_DIR,
                                    DISK_RESERVE,
                                    JOURNAL_SIZE,
                                    REPLACE_LOST_DISKS,
                                    RETENTION_INTERVAL,
                                    COMPACTION_INTERVAL,
                                    CHECKPOINT_INTERVAL,
                                    SCRUB_INTERVAL)),
                    TierConfigKeys.SECTION,
                    BackupConfigKeys.SECTION,
                    new ConfigSection(
                            "Limits",
                            List.of(
                                    MAX_CONNECTIONS,
                                    MAX_ADDRESS_CONNECTIONS,
                                    TRUSTED_PROXIES,
                                    MAX_STREAMS,
                                    MAX_REQUEST,
                                    CONNECTION_AGE,
                                    STOP_GRACE,
                                    MAX_PRODUCERS,
                                    MAX_IDEMPOTENCY_KEYS,
                                    PRODUCE_WAITING,
                                    FETCH_RESPONSE,
                                    FETCH_BUFFER,
                                    GROUPS_MEMORY,
                                    QUEUES_MEMORY,
                                    TRANSACTION_TIMEOUT)),
                    new ConfigSection(
                            "Defaults of topics' settings",
                            TopicSetting.withClusterDefault().stream()
                                    .<ConfigKey<?>>map(ConfigTable::topicDefault)
                                    .toList()));

    private static final Map<String, ConfigKey<?>> BY_NAME =
            SECTIONS.stream()
                    .flatMap(section -> section.keys().stream())
                    .collect(Collectors.toUnmodifiableMap(ConfigKey::name, Function.identity()));

    private ConfigTable() {}

    private static ConfigKey<Duration> interval(String name, long builtInMs, String documentation) {
        return new ConfigKey<>(
                name,
                ConfigValueType.millis(MILLISECOND, Duration.ofDays(365)),
                Long.toString(builtInMs),
                documentation);
    }

    /** Returns the key that holds the cluster's default for a topic setting. */
    static ConfigKey<String> topicDefault(TopicSetting setting) {
        return new ConfigKey<>(
                "topic." + setting.key(),
                ConfigValueType.topicSetting(setting),
                setting.builtIn(),
                setting.documentation());
    }

    static Optional<ConfigKey<?>> named(String name) {
        return Optional.ofNullable(BY_NAME.get(name));
    }

    static Set<String> names() {
        return BY_NAME.keySet();
    }

    /** Returns whether any key begins with {@code name} and a dot. */
    static boolean isPrefix(String name) {
        return names().stream().anyMatch(key -> key.startsWith(name + "."));
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node.config;

/** Text of {@code docs/reference/configuration.md}, generated from the table of keys. */
final class ConfigurationPage {
    private static final String INTRODUCTION =
            """
            # Configuration

            This page is generated from the code: `ConfigTable`, and `TopicSetting` for the settings of topics.

            Without any configuration, `taffrail server` starts one node that is both broker and controller. It accepts connections only from
            this machine, and keeps its data in `./data`.

            The value of a key comes from the first of these sources that sets it:

            1. the command line: `--set node.id=3`;
            2. the environment: `TAFFRAIL_NODE_ID=3`, which is the key in capitals with underscores instead of dots. An empty variable clears
               a key that may be empty, such as `rack`, `api.advertised` and `controllers`. For all other keys it is ignored;
            3. the YAML file that `--config` names: `node.id: 3`, or `id: 3` below `node:`. A list may be a YAML list;
            4. the default in the tables below.

            A relative path starts at the working directory. A certificate, key, key set or token file that the YAML file names may also
            be relative to that file; the working directory is tried first. Write full paths for `data.dir`, `audit.file` and `tier.store`.

            In all of these, `~/` at the start of a path means the home folder. Sizes, rates and durations take the
            [units of the command line](command-rules.md#units), such as `512MiB` or `7d`.

            If the configuration has errors, the node reports all of them at once, each with its source and the allowed values, and does not
            start. Errors are unknown keys, invalid values (even if another source overrides them), and values that contradict each other.

            **Network.** Until a node [enforces TLS](../install/security.md), every program that reaches its ports can read, write and delete
            everything. Therefore such a node listens only on loopback addresses, unless `insecure.listen=true` confirms that only trusted
            machines can reach its network. An address is `host:port`, with an IPv6 address in brackets: `[::1]:9650`. If a node listens on all
            addresses (`0.0.0.0` or `[::]`), set `api.advertised` to the address at which other machines reach it.

            **Several nodes.** Each node has its own `node.id`, `data.dir` and addresses. The list of `controllers` is the same on all nodes:

            ```yaml
            node.id: 3
            roles: broker
            data.dir: /var/lib/taffrail
            api:
              listen: 10.0.0.3:9650
            http.listen: 127.0.0.1:9652
            insecure.listen: true
            controllers:
              - 0@10.0.0.10:9651:9650
              - 1@10.0.0.11:9651:9650
              - 2@10.0.0.12:9651:9650
            ```

            **Open files.** A node needs one file descriptor for each connection (`api.max.connections`), two for each of its partitions, and
            about 200 more. With the default and 500 partitions, these are 11,200. If the process may open fewer files (`ulimit -n`, or
            `LimitNOFILE` in systemd), the node logs a warning when it starts. It then accepts fewer connections, so that enough descriptors
            remain for its files. It counts its partitions only when it starts, so restart it after it has received many more. On macOS, Java
            opens at most 10,240 files, whatever `ulimit -n` says, unless `TAFFRAIL_JAVA_OPTS=-XX:-MaxFDLimit` is set.

            **Host names.** A node remembers the address of a host name for 2 seconds, so that it soon finds a node that was restarted with
            another address. Java's settings `networkaddress.cache.ttl` and `networkaddress.cache.negative.ttl` change that time.

            **Temporary files.** The codecs zstd and snappy are native libraries. Each start unpacks them into a temporary folder, which must
            be writable and allow execution. To use another folder, set `TAFFRAIL_JAVA_OPTS="-DZstdTempFolder=/path
            -Dorg.xerial.snappy.tempdir=/path"`. If a library cannot be loaded, the node logs an error when it starts, and refuses batches of
            that codec. The same options work for Java clients.
            """;

    private static final String TOPICS =
            """
            A topic keeps the defaults of `timestamp`, `cleanup.policy`, `retention.ms`, `retention.bytes`, `delete.retention.ms`, `min.compaction.lag.ms` and `unclean.leader.election.enable` that the
            active controller had at its creation, so a change of these applies only to new topics. In a cluster from 1.1, it applies to all topics until `cluster finalize`.

            A topic's own setting applies first, then the cluster's default under `topic.`, then the built-in default. Controllers and brokers
            read these defaults, so set the same ones on every node. Values are plain numbers here. Commands and calls that create or alter a topic
            also accept units, as in `retention.ms=7d` and `segment.bytes=512MiB`.
            """;

    private ConfigurationPage() {}

    static String text() {
        StringBuilder page = new StringBuilder(INTRODUCTION);
        for (ConfigSection section : ConfigTable.SECTIONS) {
            page.append("\n## ").append(section.title()).append("\n\n");
            boolean topics = section.keys().get(0).name().startsWith("topic.");
            page.append(topics ? TOPICS + "\n" : "");
            page.append(topics ? "| key | default | |\n" : "| key | default | allowed | |\n");
            page.append(topics ? "| --- | --- | --- |\n" : "| --- | --- | --- | --- |\n");
            section.keys().forEach(key -> page.append(row(key, topics)));
        }
        return page.toString();
    }

    private static String row(ConfigKey<?> key, boolean topics) {
        return "| `"
                + key.name()
                + "` | "
                + (key.builtIn().isEmpty() ? "" : "`" + key.builtIn() + "`")
                + " | "
                + (topics ? "" : key.type().allowed() + " | ")
                + key.documentation()
                + " |\n";
    }
}

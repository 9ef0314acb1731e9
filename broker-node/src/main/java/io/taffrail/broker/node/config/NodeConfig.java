// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node.config;

import io.taffrail.broker.MemoryPlan;
import io.taffrail.broker.admin.requests.NodeSetting;
import io.taffrail.broker.security.SecurityConfig;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Validated configuration of a node.
 *
 * @param nodeId from 0
 * @param roles at least one
 * @param rack failure domain, such as a rack or an availability zone; the replicas of a partition
 *     are spread over racks
 * @param controllers all controllers of the cluster; never empty
 * @param electionTimeout time without contact to the active controller after which another
 *     controller starts an election
 * @param sessionTimeout time without a heartbeat after which the controller fences a broker (P6)
 * @param security empty if the node has no certificate
 * @param settings all keys as they were written, to show them
 */
public record NodeConfig(
        int nodeId,
        Set<NodeRole> roles,
        Optional<String> rack,
        ListenConfig listen,
        List<ControllerAddress> controllers,
        Duration electionTimeout,
        Duration sessionTimeout,
        TopicsConfig topics,
        StorageConfig storage,
        TierConfig tier,
        ReplicationConfig replication,
        LimitsConfig limits,
        LogFormat logFormat,
        TracesConfig traces,
        Optional<SecurityConfig> security,
        List<NodeSetting> settings) {
    public NodeConfig {
        roles = Set.copyOf(roles);
        controllers = List.copyOf(controllers);
    }

    /**
     * Reads the configuration. {@code --set} overrides the environment, the environment overrides
     * the file, and the file overrides the defaults.
     *
     * @param file the YAML file; empty if there is none
     * @param environment variables of the process; {@code TAFFRAIL_NODE_ID} sets {@code node.id}
     * @param sets values of {@code --set}, each {@code key=value}
     * @throws ConfigException with all errors
     */
    public static NodeConfig load(
            Optional<Path> file, Map<String, String> environment, List<String> sets)
            throws ConfigException {
        List<String> problems = new ArrayList<>();
        ConfigValues values =
                ConfigValues.resolve(
                        List.of(
                                ConfigSources.commandLine(sets, problems),
                                ConfigSources.environment(environment),
                                file.map(path -> YamlSource.read(path, problems))
                                        .orElse(List.of())),
                        problems);
        ConfigConflicts.find(values, problems);
        if (!problems.isEmpty()) {
            throw new ConfigException(problems);
        }
        return new NodeConfigAssembly(values, MemoryPlan.ofThisProcess()).assemble();
    }

    /** Returns whether this node has a role. */
    public boolean has(NodeRole role) {
        return roles.contains(role);
    }
}

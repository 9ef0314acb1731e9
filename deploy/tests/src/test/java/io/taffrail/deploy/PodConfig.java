// SPDX-License-Identifier: Apache-2.0
package io.taffrail.deploy;

import io.kubernetes.client.openapi.models.V1ConfigMap;
import io.kubernetes.client.openapi.models.V1Container;
import io.kubernetes.client.openapi.models.V1EnvVar;
import io.kubernetes.client.openapi.models.V1StatefulSet;
import io.kubernetes.client.openapi.models.V1VolumeMount;
import io.taffrail.broker.node.config.ConfigException;
import io.taffrail.broker.node.config.NodeConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/** Configuration that a node reads in its pod, from variables, arguments and the ConfigMap. */
final class PodConfig {
    static final String NAMESPACE = "logs";
    static final String ORDINAL = "apps.kubernetes.io/pod-index";
    static final String ZONE = "topology.kubernetes.io/zone";

    private static final Pattern REFERENCE = Pattern.compile("\\$\\(([A-Z_]+)\\)");
    private static final Pattern LABEL = Pattern.compile("metadata\\.labels\\['(.+)'\\]");

    private final V1StatefulSet nodes;
    private final V1Container container;
    private final Map<String, String> files;

    PodConfig(Manifest manifest) {
        nodes = manifest.only(V1StatefulSet.class);
        container = nodes.getSpec().getTemplate().getSpec().getContainers().get(0);
        files =
                manifest.all(V1ConfigMap.class).stream()
                        .filter(map ->
                                map.getMetadata().getName().equals(nodes.getMetadata().getName()))
                        .findFirst()
                        .orElseThrow()
                        .getData();
    }

    /**
     * Loads the configuration as the node does.
     *
     * @param labels labels that Kubernetes gives to this pod
     */
    NodeConfig load(int ordinal, Map<String, String> labels) throws IOException, ConfigException {
        Map<String, String> environment = environment(ordinal, labels);
        List<String> arguments =
                container.getArgs().stream().map(each -> expand(each, environment)).toList();
        environment.put("TAFFRAIL_RACK", rack(environment));
        Path file = Files.createTempFile("taffrail", ".yaml");
        try {
            Files.writeString(file, files.get(mounted(values(arguments, "--config=").get(0))));
            return NodeConfig.load(Optional.of(file), environment, values(arguments, "--set="));
        } finally {
            Files.delete(file);
        }
    }

    /** Runs the container's script, up to the start of the node. */
    private String rack(Map<String, String> environment) throws IOException {
        List<String> words = new ArrayList<>(List.of("env", "-i"));
        environment.forEach((name, value) -> words.add(name + "=" + value));
        container
                .getCommand()
                .forEach(word -> words.add(word.replace("exec taffrail", "echo $TAFFRAIL_RACK")));
        return Helm.run(words).output().strip();
    }

    /** Returns the key in the ConfigMap of a file in the container. */
    private String mounted(String path) {
        V1VolumeMount mount =
                container.getVolumeMounts().stream()
                        .filter(each -> each.getName().equals("config"))
                        .findFirst()
                        .orElseThrow();
        return Path.of(mount.getMountPath()).relativize(Path.of(path)).toString();
    }

    private static List<String> values(List<String> arguments, String option) {
        return arguments.stream()
                .filter(each -> each.startsWith(option))
                .map(each -> each.substring(option.length()))
                .toList();
    }

    private Map<String, String> environment(int ordinal, Map<String, String> labels) {
        Map<String, String> environment = new HashMap<>();
        for (V1EnvVar variable : container.getEnv()) {
            if (variable.getValueFrom() != null
                    && variable.getValueFrom().getSecretKeyRef() != null) {
                environment.put(variable.getName(), "secret");
                continue;
            }
            environment.put(
                    variable.getName(),
                    variable.getValue() != null
                            ? expand(variable.getValue(), environment)
                            : field(
                                    variable.getValueFrom().getFieldRef().getFieldPath(),
                                    ordinal,
                                    labels));
        }
        return environment;
    }

    /** Returns a field of the pod. Kubernetes returns an empty text for a label that is missing. */
    private String field(String path, int ordinal, Map<String, String> labels) {
        var label = LABEL.matcher(path);
        if (label.matches()) {
            return labels.getOrDefault(label.group(1), "");
        }
        return switch (path) {
            case "metadata.name" -> nodes.getMetadata().getName() + "-" + ordinal;
            case "spec.nodeName" -> "machine";
            case "metadata.namespace" -> NAMESPACE;
            default -> throw new AssertionError("unknown field of a pod: " + path);
        };
    }

    /** Replaces {@code $(NAME)}, as Kubernetes does. A variable must be defined before its use. */
    private static String expand(String text, Map<String, String> environment) {
        return REFERENCE
                .matcher(text)
                .replaceAll(found -> {
                    String value = environment.get(found.group(1));
                    if (value == null) {
                        throw new AssertionError(found.group() + " is not defined");
                    }
                    return value;
                });
    }
}

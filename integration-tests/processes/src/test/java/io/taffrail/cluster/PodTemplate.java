// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cluster;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.MappingIterator;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * Pods of the StatefulSet in a rendered manifest, translated into arguments for podman. A field
 * that has no translation here is an error, so that the chart cannot get one that is not tested.
 */
final class PodTemplate {
    private static final String NAMESPACE = "logs";
    private static final Pattern REFERENCE = Pattern.compile("\\$\\(([A-Z_]+)\\)");
    private static final Pattern LABEL = Pattern.compile("metadata\\.labels\\['(.+)'\\]");
    private static final String ORDINAL = "apps.kubernetes.io/pod-index";
    private static final int OWNER_AND_GROUP = 02770; // of a volume; new files get its group

    private final String name;
    private final String service;
    private final ObjectNode pod;
    private final ObjectNode container;
    private final JsonNode configuration;

    /** HTTP request with which a kubelet checks a container. */
    record Probe(
            int port, String path, int periodSeconds, int timeoutSeconds, int failureThreshold) {}

    private PodTemplate(JsonNode statefulSet, JsonNode configMap) {
        JsonNode spec = statefulSet.get("spec");
        name = statefulSet.at("/metadata/name").asText();
        service = spec.get("serviceName").asText();
        pod = (ObjectNode) spec.at("/template/spec");
        if (pod.get("containers").size() != 1 || pod.has("initContainers")) {
            throw new AssertionError("the pod must have one container");
        }
        container = (ObjectNode) pod.at("/containers/0");
        configuration = configMap;
    }

    /** Reads the only StatefulSet and the only ConfigMap of a manifest. */
    static PodTemplate read(Path manifest) throws IOException {
        Map<String, JsonNode> objects = new HashMap<>();
        try (MappingIterator<JsonNode> documents =
                new YAMLMapper().readerFor(JsonNode.class).readValues(manifest.toFile())) {
            documents.forEachRemaining(
                    document -> objects.put(document.path("kind").asText(), document));
        }
        return new PodTemplate(objects.get("StatefulSet"), objects.get("ConfigMap"));
    }

    String image() {
        return container.get("image").asText();
    }

    /** Returns the name of a pod. Its number is the node's id. */
    String pod(int ordinal) {
        return name + "-" + ordinal;
    }

    /** Returns the DNS name of the Service for clients. */
    String serviceHost() {
        return name + "." + NAMESPACE + ".svc";
    }

    /** Returns the DNS names of a pod, as other pods of its namespace may write them. */
    List<String> hosts(int ordinal) {
        String shortest = pod(ordinal) + "." + service;
        return List.of(shortest, shortest + "." + NAMESPACE, shortest + "." + NAMESPACE + ".svc");
    }

    int graceSeconds() {
        return pod.get("terminationGracePeriodSeconds").asInt();
    }

    /** Returns the time between the deletion of a pod and SIGTERM. */
    int preStopSeconds() {
        return container.at("/lifecycle/preStop/sleep/seconds").asInt(0);
    }

    Probe startupProbe() {
        return probe("startupProbe");
    }

    Probe livenessProbe() {
        return probe("livenessProbe");
    }

    Probe readinessProbe() {
        return probe("readinessProbe");
    }

    private Probe probe(String field) {
        JsonNode probe = container.get(field);
        JsonNode request = probe.get("httpGet");
        return new Probe(
                port(request.get("port").asText()),
                request.get("path").asText(),
                probe.get("periodSeconds").asInt(),
                probe.get("timeoutSeconds").asInt(),
                probe.get("failureThreshold").asInt());
    }

    private int port(String portName) {
        for (JsonNode port : container.get("ports")) {
            if (port.get("name").asText().equals(portName)) {
                return port.get("containerPort").asInt();
            }
        }
        throw new AssertionError("no port " + portName);
    }

    /**
     * Returns the arguments of {@code podman run}, without those for the container's name and
     * network.
     *
     * @param claim folder of the pod's PersistentVolumeClaim
     * @param scratch empty folder for volumes that live as long as the pod
     */
    List<String> arguments(int ordinal, Path claim, Path scratch) throws IOException {
        ObjectNode left = pod.deepCopy();
        // They decide where and when a pod runs, or concern the Kubernetes API.
        left.remove(
                List.of(
                        "serviceAccountName",
                        "automountServiceAccountToken",
                        "enableServiceLinks",
                        "topologySpreadConstraints",
                        "terminationGracePeriodSeconds"));
        List<String> arguments = new ArrayList<>(List.of("--hostname", pod(ordinal)));
        ObjectNode security = (ObjectNode) left.remove("securityContext");
        int group = security.remove("fsGroup").asInt();
        arguments.addAll(user(security));
        arguments.addAll(List.of("--group-add", Integer.toString(group)));
        Map<String, Path> volumes = volumes(left, scratch);
        volumes.put("data", claim);
        for (Path volume : volumes.values()) {
            Files.createDirectories(volume);
            Files.setAttribute(volume, "unix:gid", group);
            Files.setAttribute(volume, "unix:mode", OWNER_AND_GROUP);
        }
        ObjectNode main = (ObjectNode) left.remove("containers").get(0);
        requireTranslated(left);
        arguments.addAll(container(main, ordinal, volumes));
        return arguments;
    }

    private static List<String> user(ObjectNode security) {
        security.remove("fsGroupChangePolicy");
        String seccomp = security.remove("seccompProfile").get("type").asText();
        if (!security.remove("runAsNonRoot").asBoolean() || !seccomp.equals("RuntimeDefault")) {
            throw new AssertionError("podman would run this pod with fewer rights");
        }
        String user = security.remove("runAsUser").asText();
        String group = security.remove("runAsGroup").asText();
        requireTranslated(security);
        return List.of("--user", user + ":" + group);
    }

    private Map<String, Path> volumes(ObjectNode left, Path scratch) throws IOException {
        Map<String, Path> volumes = new LinkedHashMap<>();
        for (JsonNode each : left.remove("volumes")) {
            ObjectNode volume = (ObjectNode) each;
            String volumeName = volume.remove("name").asText();
            Path folder = Files.createDirectories(scratch.resolve(volumeName));
            volumes.put(volumeName, folder);
            if (volume.remove("emptyDir") == null) {
                String source = volume.remove("configMap").get("name").asText();
                if (!source.equals(configuration.at("/metadata/name").asText())) {
                    throw new AssertionError("no ConfigMap " + source);
                }
                for (var file : configuration.get("data").properties()) {
                    Files.writeString(folder.resolve(file.getKey()), file.getValue().asText());
                }
            }
            requireTranslated(volume);
        }
        return volumes;
    }

    private List<String> container(ObjectNode main, int ordinal, Map<String, Path> volumes) {
        main.remove(
                List.of(
                        "name",
                        "imagePullPolicy",
                        "ports",
                        "lifecycle",
                        "startupProbe",
                        "livenessProbe",
                        "readinessProbe"));
        List<String> arguments =
                new ArrayList<>(rights((ObjectNode) main.remove("securityContext")));
        String memory = main.remove("resources").at("/limits/memory").asText();
        arguments.addAll(List.of("--memory", memory.replaceFirst("i$", ""))); // 2Gi is 2G here
        for (JsonNode mount : main.remove("volumeMounts")) {
            Path volume = volumes.get(mount.get("name").asText());
            String options = mount.path("readOnly").asBoolean() ? ":ro" : "";
            arguments.add("--volume=" + volume + ":" + mount.get("mountPath").asText() + options);
        }
        Map<String, String> environment = environment(main.remove("env"), ordinal);
        // As for all nodes in tests: the second JIT compilers of five would take two cores.
        environment.merge(
                "TAFFRAIL_JAVA_OPTS", "-XX:TieredStopAtLevel=1", (own, more) -> own + " " + more);
        environment.forEach((key, value) -> arguments.add("--env=" + key + "=" + value));
        arguments.add(main.remove("image").asText());
        for (JsonNode word : main.remove("args")) {
            arguments.add(expand(word.asText(), environment));
        }
        requireTranslated(main);
        return arguments;
    }

    private static List<String> rights(ObjectNode security) {
        List<String> arguments = new ArrayList<>();
        if (!security.remove("allowPrivilegeEscalation").asBoolean()) {
            arguments.add("--security-opt=no-new-privileges");
        }
        if (security.remove("readOnlyRootFilesystem").asBoolean()) {
            arguments.addAll(List.of("--read-only", "--read-only-tmpfs=false"));
        }
        for (JsonNode capability : security.remove("capabilities").get("drop")) {
            arguments.add("--cap-drop=" + capability.asText());
        }
        requireTranslated(security);
        return arguments;
    }

    private Map<String, String> environment(JsonNode variables, int ordinal) {
        Map<String, String> environment = new LinkedHashMap<>();
        for (JsonNode variable : variables) {
            String value =
                    variable.has("value")
                            ? expand(variable.get("value").asText(), environment)
                            : field(variable.at("/valueFrom/fieldRef/fieldPath").asText(), ordinal);
            environment.put(variable.get("name").asText(), value);
        }
        return environment;
    }

    /** Returns a field of the pod. Kubernetes returns an empty text for a label that is missing. */
    private String field(String path, int ordinal) {
        var label = LABEL.matcher(path);
        if (label.matches()) {
            return label.group(1).equals(ORDINAL) ? Integer.toString(ordinal) : "";
        }
        return switch (path) {
            case "metadata.name" -> pod(ordinal);
            case "metadata.namespace" -> NAMESPACE;
            default -> throw new AssertionError("unknown field of a pod: " + path);
        };
    }

    /** Replaces {@code $(NAME)} if the variable is defined before, as Kubernetes does. */
    private static String expand(String text, Map<String, String> environment) {
        return REFERENCE
                .matcher(text)
                .replaceAll(
                        found -> environment.getOrDefault(found.group(1), "\\" + found.group()));
    }

    private static void requireTranslated(ObjectNode left) {
        if (!left.isEmpty()) {
            throw new AssertionError("no translation for podman: " + left);
        }
    }
}

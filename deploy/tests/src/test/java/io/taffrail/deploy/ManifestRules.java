// SPDX-License-Identifier: Apache-2.0
package io.taffrail.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import io.kubernetes.client.openapi.models.V1Container;
import io.kubernetes.client.openapi.models.V1ContainerPort;
import io.kubernetes.client.openapi.models.V1NetworkPolicy;
import io.kubernetes.client.openapi.models.V1ObjectMeta;
import io.kubernetes.client.openapi.models.V1PersistentVolumeClaim;
import io.kubernetes.client.openapi.models.V1PodDisruptionBudget;
import io.kubernetes.client.openapi.models.V1PodSpec;
import io.kubernetes.client.openapi.models.V1PodTemplateSpec;
import io.kubernetes.client.openapi.models.V1Probe;
import io.kubernetes.client.openapi.models.V1Service;
import io.kubernetes.client.openapi.models.V1ServiceAccount;
import io.kubernetes.client.openapi.models.V1StatefulSet;
import io.kubernetes.client.openapi.models.V1Volume;
import io.kubernetes.client.openapi.models.V1VolumeMount;
import io.taffrail.broker.node.config.ConfigException;
import io.taffrail.broker.node.config.ControllerAddress;
import io.taffrail.broker.node.config.NodeConfig;
import io.taffrail.broker.node.config.NodeRole;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/** Rules that the objects of every rendered manifest must follow together. */
final class ManifestRules {
    private final Manifest manifest;
    private final V1StatefulSet nodes;
    private final V1PodTemplateSpec pod;
    private final V1Container container;

    private ManifestRules(Manifest manifest) {
        this.manifest = manifest;
        nodes = manifest.only(V1StatefulSet.class);
        pod = nodes.getSpec().getTemplate();
        container = pod.getSpec().getContainers().get(0);
    }

    /**
     * Checks all rules.
     *
     * @param controllers expected number of controllers
     */
    static void check(Manifest manifest, int controllers) throws IOException, ConfigException {
        ManifestRules rules = new ManifestRules(manifest);
        rules.selectorsFindTheNodes();
        rules.nodesHaveNamesBeforeTheyAreReady();
        rules.portsExist();
        rules.volumesExist();
        rules.podsHaveNoPrivileges();
        rules.nodesReadTheirConfiguration(controllers);
    }

    private void selectorsFindTheNodes() {
        List<Map<String, String>> selectors = new ArrayList<>();
        selectors.add(nodes.getSpec().getSelector().getMatchLabels());
        manifest.all(V1Service.class).forEach(each -> selectors.add(each.getSpec().getSelector()));
        manifest.all(V1PodDisruptionBudget.class)
                .forEach(each -> selectors.add(each.getSpec().getSelector().getMatchLabels()));
        manifest.all(V1NetworkPolicy.class)
                .forEach(each -> selectors.add(each.getSpec().getPodSelector().getMatchLabels()));
        pod.getSpec()
                .getTopologySpreadConstraints()
                .forEach(each -> selectors.add(each.getLabelSelector().getMatchLabels()));
        assertThat(selectors)
                .hasSizeGreaterThanOrEqualTo(6)
                .allSatisfy(selector -> {
                    assertThat(selector).isNotEmpty();
                    assertThat(pod.getMetadata().getLabels()).containsAllEntriesOf(selector);
                });
        for (V1PodTemplateSpec command : manifest.commandPods()) {
            V1ObjectMeta other = command.getMetadata();
            assertThat(selectors)
                    .as("clients and rules must not take the pod of a job for a node")
                    .noneMatch(each -> other.getLabels().entrySet().containsAll(each.entrySet()));
        }
    }

    private void nodesHaveNamesBeforeTheyAreReady() {
        V1Service headless = service(nodes.getSpec().getServiceName());
        assertThat(headless.getSpec().getClusterIP()).isEqualTo("None");
        assertThat(headless.getSpec().getPublishNotReadyAddresses()).isTrue();
        assertThat(nodes.getSpec().getPodManagementPolicy()).isEqualTo("Parallel");
        V1Service clients = service(nodes.getMetadata().getName());
        assertThat(clients.getSpec().getClusterIP()).isNull();
        assertThat(clients.getSpec().getPublishNotReadyAddresses()).isNull();
    }

    private V1Service service(String name) {
        return manifest.all(V1Service.class).stream()
                .filter(each -> each.getMetadata().getName().equals(name))
                .findFirst()
                .orElseThrow(() -> new AssertionError("no Service " + name));
    }

    private void portsExist() {
        List<String> names = container.getPorts().stream().map(V1ContainerPort::getName).toList();
        List<Integer> numbers =
                container.getPorts().stream().map(V1ContainerPort::getContainerPort).toList();
        for (V1Service service : manifest.all(V1Service.class)) {
            assertThat(service.getSpec().getPorts())
                    .allSatisfy(port -> {
                        int target = names.indexOf(port.getTargetPort().getStrValue());
                        assertThat(numbers.get(target)).isEqualTo(port.getPort());
                    });
        }
        for (V1NetworkPolicy policy : manifest.all(V1NetworkPolicy.class)) {
            assertThat(policy.getSpec().getIngress())
                    .flatExtracting(rule -> rule.getPorts())
                    .extracting(port -> port.getPort().getIntValue())
                    .hasSameElementsAs(numbers);
        }
        Map<String, V1Probe> probes =
                Map.of(
                        "/healthz", container.getLivenessProbe(),
                        "/readyz", container.getReadinessProbe());
        probes.forEach((path, probe) -> {
            assertThat(probe.getHttpGet().getPath()).isEqualTo(path);
            assertThat(probe.getHttpGet().getPort().getStrValue()).isEqualTo("http");
        });
        assertThat(container.getStartupProbe().getHttpGet())
                .isEqualTo(container.getLivenessProbe().getHttpGet());
    }

    private void volumesExist() {
        Set<String> volumes = new HashSet<>();
        pod.getSpec().getVolumes().stream().map(V1Volume::getName).forEach(volumes::add);
        List<V1PersistentVolumeClaim> claims = nodes.getSpec().getVolumeClaimTemplates();
        assertThat(claims)
                .singleElement()
                .extracting(claim -> claim.getMetadata().getName())
                .satisfies(volumes::add);
        assertThat(container.getVolumeMounts())
                .extracting(V1VolumeMount::getName)
                .containsExactlyInAnyOrderElementsOf(volumes);
    }

    private void podsHaveNoPrivileges() {
        String account = manifest.only(V1ServiceAccount.class).getMetadata().getName();
        Stream.concat(Stream.of(pod), manifest.commandPods().stream())
                .map(V1PodTemplateSpec::getSpec)
                .forEach(spec -> hasNoPrivileges(spec, account));
    }

    static void hasNoPrivileges(V1PodSpec spec, String account) {
        assertThat(spec.getServiceAccountName()).isEqualTo(account);
        assertThat(spec.getAutomountServiceAccountToken()).isFalse();
        assertThat(spec.getSecurityContext().getRunAsNonRoot()).isTrue();
        assertThat(spec.getSecurityContext().getRunAsUser()).isEqualTo(10001);
        assertThat(spec.getSecurityContext().getSeccompProfile().getType())
                .isEqualTo("RuntimeDefault");
        List<V1Container> containers = new ArrayList<>(spec.getContainers());
        if (spec.getInitContainers() != null) {
            containers.addAll(spec.getInitContainers());
        }
        assertThat(containers)
                .extracting(V1Container::getSecurityContext)
                .allSatisfy(security -> {
                    assertThat(security.getReadOnlyRootFilesystem()).isTrue();
                    assertThat(security.getAllowPrivilegeEscalation()).isFalse();
                    assertThat(security.getCapabilities().getDrop()).containsExactly("ALL");
                });
    }

    private void nodesReadTheirConfiguration(int controllers) throws IOException, ConfigException {
        PodConfig config = new PodConfig(manifest);
        String name = nodes.getMetadata().getName();
        String service = nodes.getSpec().getServiceName();
        for (int i = 0; i < nodes.getSpec().getReplicas(); i++) {
            NodeConfig node =
                    config.load(
                            i,
                            Map.of(PodConfig.ORDINAL, Integer.toString(i), PodConfig.ZONE, "east"));
            assertThat(node.nodeId()).isEqualTo(i);
            assertThat(node.rack()).contains("east");
            assertThat(node.has(NodeRole.BROKER)).isTrue();
            assertThat(node.has(NodeRole.CONTROLLER)).isEqualTo(i < controllers);
            assertThat(node.listen().advertised(0))
                    .hasToString(
                            "%s-%d.%s.%s.svc:9650"
                                    .formatted(name, i, service, PodConfig.NAMESPACE));
            assertThat(node.controllers())
                    .hasSize(controllers)
                    .extracting(ControllerAddress::toString)
                    .contains("0@%s-0.%s:9651:9650".formatted(name, service))
                    .doesNotHaveDuplicates();
            assertThat(container.getVolumeMounts())
                    .filteredOn(mount -> mount.getName().equals("data"))
                    .extracting(V1VolumeMount::getMountPath)
                    .containsExactly(node.storage().dataDirectory().toString());
            assertThat(container.getPorts())
                    .extracting(V1ContainerPort::getContainerPort)
                    .containsExactly(
                            node.listen().api().port(),
                            node.listen().raft().port(),
                            node.listen().http().port());
        }
    }
}

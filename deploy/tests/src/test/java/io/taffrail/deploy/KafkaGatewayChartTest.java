// SPDX-License-Identifier: Apache-2.0
package io.taffrail.deploy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kubernetes.client.common.KubernetesObject;
import io.kubernetes.client.openapi.models.V1Container;
import io.kubernetes.client.openapi.models.V1NetworkPolicy;
import io.kubernetes.client.openapi.models.V1NetworkPolicyIngressRule;
import io.kubernetes.client.openapi.models.V1PodDisruptionBudget;
import io.kubernetes.client.openapi.models.V1PodSpec;
import io.kubernetes.client.openapi.models.V1Service;
import io.kubernetes.client.openapi.models.V1ServiceSpec;
import io.kubernetes.client.openapi.models.V1StatefulSet;
import io.kubernetes.client.openapi.models.V1StatefulSetSpec;
import io.taffrail.broker.node.config.ConfigException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests of the objects that the chart renders for the Kafka gateway. */
@Tag("tools")
final class KafkaGatewayChartTest {
    private static final String ENABLED = "--set=kafkaGateway.enabled=true";
    private static final String NODES_TLS = "--set=tls.secret=nodes,tls.principal=cert:node";
    private static final String OWN_TLS = "--set=kafkaGateway.tlsSecret=kafka";

    private static final String NAME = "taffrail-kafka";

    private static Manifest defaults;

    @TempDir private Path folder;

    @BeforeAll
    static void render() throws IOException {
        Helm.install();
        defaults = Manifest.parse(Helm.template(ENABLED, "--namespace=logs"));
    }

    @Test
    void gatewaysChangeNoOtherObject() throws IOException, ConfigException {
        Manifest without = Manifest.parse(Helm.template("--namespace=logs"));

        ManifestRules.check(without, 3);
        assertThat(defaults.objects())
                .filteredOn(each -> !each.getMetadata().getName().startsWith(NAME))
                .isEqualTo(without.objects());
    }

    @Test
    void eachGatewayHasItsOwnAddressAndPrefersAnotherBroker() throws IOException {
        String first = "taffrail-kafka-0.taffrail-kafka-pods.logs.svc:9092";
        String second = "taffrail-kafka-1.taffrail-kafka-pods.logs.svc:9092";

        assertThat(gateways(defaults).getReplicas()).isEqualTo(2);
        assertThat(start(defaults, 1).output().lines())
                .containsExactly(
                        "kafka-gateway",
                        bootstrap(1, 2, 0),
                        "--listen=0.0.0.0:9092",
                        "--advertise=" + second,
                        "--gateways=" + first + "," + second,
                        "--insecure");
        assertThat(start(defaults, 0).output().lines())
                .contains(bootstrap(0, 1, 2), "--advertise=" + first);
        Helm.Outcome unknown = start(defaults, 10);
        assertThat(unknown.exitCode()).isEqualTo(2);
        assertThat(unknown.output()).contains("scale with the value kafkaGateway.replicas");
    }

    @Test
    void moreGatewaysThanNodesUseOnlyNodesThatExist() throws IOException {
        Manifest manifest =
                Manifest.parse(
                        Helm.template(
                                ENABLED,
                                "--namespace=logs",
                                "--set=replicas=1,controllers=1",
                                "--set=kafkaGateway.replicas=3,kafkaGateway.autoCreateTopics=true",
                                "--set=networkPolicy.enabled=false,podDisruptionBudget.enabled=false"));

        assertThat(start(manifest, 2).output().lines())
                .contains(bootstrap(0), "--auto-create-topics");
        assertThat(manifest.all(V1NetworkPolicy.class)).isEmpty();
        assertThat(manifest.all(V1PodDisruptionBudget.class)).isEmpty();
    }

    @Test
    void gatewaysAreReachableSpreadAndEvictedInTurn() {
        V1StatefulSetSpec gateways = gateways(defaults);
        Map<String, String> selector = gateways.getSelector().getMatchLabels();
        V1ServiceSpec clients = named(defaults, V1Service.class, NAME).getSpec();
        V1ServiceSpec pods = named(defaults, V1Service.class, gateways.getServiceName()).getSpec();
        var budget = named(defaults, V1PodDisruptionBudget.class, NAME).getSpec();
        V1Container container = pod(defaults).getContainers().get(0);

        assertThat(selector).containsEntry("app.kubernetes.io/component", "kafka-gateway");
        assertThat(gateways.getTemplate().getMetadata().getLabels()).containsAllEntriesOf(selector);
        assertThat(
                        List.of(
                                clients.getSelector(),
                                pods.getSelector(),
                                budget.getSelector().getMatchLabels()))
                .containsOnly(selector);
        assertThat(pod(defaults).getTopologySpreadConstraints())
                .extracting(each -> each.getLabelSelector().getMatchLabels())
                .containsExactly(selector, selector);
        assertThat(budget.getMaxUnavailable().getIntValue()).isEqualTo(1);
        assertThat(gateways.getVolumeClaimTemplates()).isNullOrEmpty();
        assertThat(pods.getClusterIP()).isEqualTo("None");
        assertThat(pods.getPublishNotReadyAddresses()).isTrue();
        assertThat(clients.getPublishNotReadyAddresses()).isNull();
        assertThat(container.getPorts())
                .extracting(port -> port.getName() + ":" + port.getContainerPort())
                .containsExactly("kafka:9092");
        assertThat(List.of(clients, pods))
                .flatExtracting(V1ServiceSpec::getPorts)
                .extracting(port -> port.getTargetPort().getStrValue() + ":" + port.getPort())
                .containsExactly("kafka:9092", "kafka:9092");
        assertThat(
                        List.of(
                                container.getStartupProbe(),
                                container.getLivenessProbe(),
                                container.getReadinessProbe()))
                .extracting(probe -> probe.getTcpSocket().getPort().getStrValue())
                .containsOnly("kafka");
        assertThat(container.getReadinessProbe().getInitialDelaySeconds()).isEqualTo(30);
        ManifestRules.hasNoPrivileges(pod(defaults), "taffrail");
    }

    @Test
    void gatewaysAdmitOnlyEachOtherAndTheClientsOfTheNodes() throws IOException {
        Manifest exposed =
                Manifest.parse(
                        Helm.template(
                                ENABLED,
                                "--set=networkPolicy.clients[0].podSelector.matchLabels.app=shop",
                                "--set=service.type=LoadBalancer,exposeWithoutTls=true"));

        assertThat(named(exposed, V1Service.class, NAME).getSpec().getType()).isNull();
        for (Manifest manifest : List.of(defaults, exposed)) {
            Map<String, String> selector = gateways(manifest).getSelector().getMatchLabels();
            var policy = named(manifest, V1NetworkPolicy.class, NAME).getSpec();
            List<V1NetworkPolicyIngressRule> rules = policy.getIngress();
            List<V1NetworkPolicyIngressRule> ofNodes =
                    named(manifest, V1NetworkPolicy.class, "taffrail").getSpec().getIngress();
            assertThat(policy.getPodSelector().getMatchLabels()).isEqualTo(selector);
            assertThat(rules)
                    .flatExtracting(V1NetworkPolicyIngressRule::getPorts)
                    .extracting(port -> port.getPort().getIntValue())
                    .containsExactly(9092, 9092);
            assertThat(rules.get(0).getFrom())
                    .extracting(source -> source.getPodSelector().getMatchLabels())
                    .containsExactly(selector);
            assertThat(rules.get(1).getFrom()).isNotEmpty().isEqualTo(ofNodes.get(1).getFrom());
            assertThat(selector)
                    .as("the nodes admit the gateways")
                    .containsAllEntriesOf(
                            ofNodes.get(0).getFrom().get(0).getPodSelector().getMatchLabels());
        }
    }

    @Test
    void withTlsGatewaysTakeTokensAndLackTheKeyOfTheNodes() throws IOException {
        Manifest manifest =
                Manifest.parse(
                        Helm.template(
                                ENABLED,
                                OWN_TLS,
                                "--values=src/test/resources/every-value.yaml",
                                "--kube-version=1.30.0"));
        V1PodSpec pod = pod(manifest);

        assertThat(start(manifest, 0).output().lines())
                .contains(
                        "--tls-ca=/etc/taffrail-tls/ca.crt",
                        "--kafka-cert=/etc/taffrail-kafka/tls.crt",
                        "--kafka-key=/etc/taffrail-kafka/tls.key")
                .doesNotContain("--insecure");
        assertThat(pod.getContainers().get(0).getVolumeMounts())
                .extracting(mount -> mount.getName() + ":" + mount.getMountPath())
                .containsExactly("tmp:/tmp", "tls:/etc/taffrail-tls", "kafka:/etc/taffrail-kafka");
        assertThat(pod.getVolumes())
                .extracting(volume -> volume.getName())
                .containsExactly("tmp", "tls", "kafka");
        var ofNodes = pod.getVolumes().get(1).getSecret();
        assertThat(ofNodes.getSecretName()).isEqualTo("node-certificate");
        assertThat(ofNodes.getItems()).extracting(item -> item.getKey()).containsExactly("ca.crt");
        assertThat(pod.getVolumes().get(2).getSecret().getSecretName()).isEqualTo("kafka");
        assertThat(pod.getNodeSelector()).containsKey("disk");
        assertThat(manifest.objects())
                .allSatisfy(each ->
                        assertThat(each.getMetadata().getLabels()).containsKey("cost-center"));
    }

    @Test
    void refusesGatewaysThatCannotWorkOrHoldTheKeyOfTheNodes() {
        refuses("the nodes have no TLS", OWN_TLS);
        refuses("Set kafkaGateway.tlsSecret", NODES_TLS);

        refuses(
                "is the Secret of the nodes",
                "--set=tls.issuer.name=ca,kafkaGateway.tlsSecret=taffrail-tls");
        refuses("needs at least 640Mi", "--set=kafkaGateway.resources.limits.memory=639Mi");
    }

    @Test
    void acceptsPlaintextUntilTlsIsEnforcedAndNeedsNoIssuerOfTokens() throws IOException {
        assertThat(
                        Helm.template(
                                ENABLED,
                                NODES_TLS,
                                "--set=tls.mode=prefer",
                                "--set=kafkaGateway.resources.limits.memory=640Mi"))
                .contains("- --insecure", "memory: 640Mi");
        assertThat(Helm.template(ENABLED, NODES_TLS, OWN_TLS)).contains("- --kafka-cert");
    }

    /** {@code --reuse-values} renders the new templates without the new defaults. */
    @Test
    void enabledNeedsNoOtherValue() throws IOException {
        assertThat(
                        Manifest.parse(
                                Helm.template(
                                        ENABLED,
                                        "--namespace=logs",
                                        "--set=kafkaGateway.replicas=null,kafkaGateway.autoCreateTopics=null",
                                        "--set=kafkaGateway.tlsSecret=null,kafkaGateway.resources=null,podDisruptionBudget=null")))
                .isEqualTo(defaults);
    }

    /** Kubernetes adds 11 characters to the name of a StatefulSet for a label of at most 63. */
    @Test
    void theLongestNameLeavesRoomForPods() throws IOException {
        Manifest manifest =
                Manifest.parse(Helm.template(ENABLED, "--set=fullnameOverride=" + "a".repeat(50)));

        assertThat(manifest.all(V1StatefulSet.class))
                .extracting(each -> each.getMetadata().getName())
                .containsExactlyInAnyOrder("a".repeat(50), "a".repeat(46) + "-kafka");
    }

    /** Runs the command of a pod, with a {@code taffrail} that prints its arguments. */
    private Helm.Outcome start(Manifest manifest, int ordinal) throws IOException {
        Path program =
                Files.writeString(folder.resolve("taffrail"), "#!/bin/sh\nprintf '%s\\n' \"$@\"\n");
        assertThat(program.toFile().setExecutable(true)).isTrue();
        V1Container container = pod(manifest).getContainers().get(0);
        assertThat(container.getEnv())
                .filteredOn(each -> each.getName().equals("POD_NAME"))
                .extracting(each -> each.getValueFrom().getFieldRef().getFieldPath())
                .containsExactly("metadata.name");
        String pod = NAME + "-" + ordinal;
        List<String> words = new ArrayList<>(List.of("env", "PATH=" + folder, "POD_NAME=" + pod));
        words.addAll(container.getCommand());
        container.getArgs().forEach(each -> words.add(each.replace("$(POD_NAME)", pod)));
        return Helm.run(words);
    }

    private static String bootstrap(Integer... nodes) {
        return "--bootstrap="
                + String.join(
                        ",",
                        List.of(nodes).stream()
                                .map(id -> "taffrail-" + id + ".taffrail-nodes.logs.svc:9650")
                                .toList());
    }

    private static void refuses(String reason, String... options) {
        List<String> all = new ArrayList<>(List.of(options));
        all.add(ENABLED);
        assertThatThrownBy(() -> Helm.template(all.toArray(String[]::new)))
                .hasMessageContaining(reason);
    }

    private static V1PodSpec pod(Manifest manifest) {
        return gateways(manifest).getTemplate().getSpec();
    }

    private static V1StatefulSetSpec gateways(Manifest manifest) {
        return named(manifest, V1StatefulSet.class, NAME).getSpec();
    }

    private static <T extends KubernetesObject> T named(
            Manifest manifest, Class<T> type, String name) {
        return manifest.all(type).stream()
                .filter(each -> each.getMetadata().getName().equals(name))
                .findFirst()
                .orElseThrow(() -> new AssertionError("no " + type.getSimpleName() + " " + name));
    }

    @Test
    void oneValueLetsTheNodesServeKafkasProtocol() throws IOException {
        String rendered = Helm.template("--set=kafka.enabled=true");
        Manifest manifest = Manifest.parse(rendered);

        assertThat(rendered).contains("kafka.listen: 0.0.0.0:9092", "containerPort: 9092");
        assertThat(named(manifest, V1Service.class, "taffrail-nodes").getSpec().getPorts())
                .anyMatch(port -> port.getPort() == 9092);
        assertThat(
                        named(manifest, V1NetworkPolicy.class, "taffrail")
                                .getSpec()
                                .getIngress()
                                .get(1)
                                .getPorts())
                .anyMatch(port -> port.getPort().getIntValue() == 9092);
        assertThat(Helm.template("--set=kafka.enabled=true", NODES_TLS)).contains("kafka.listen:");
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.taffrail.deploy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kubernetes.client.openapi.models.V1ConfigMap;
import io.kubernetes.client.openapi.models.V1Container;
import io.kubernetes.client.openapi.models.V1Deployment;
import io.kubernetes.client.openapi.models.V1Service;
import io.kubernetes.client.openapi.models.V1StatefulSet;
import io.taffrail.broker.node.config.ConfigException;
import io.taffrail.broker.node.config.NodeConfig;
import io.taffrail.model.config.TopicSetting;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests of the Helm chart and of the plain manifest that is generated from it. */
@Tag("tools")
final class ChartTest {
    private static final Path FOLDER = Path.of("..", "kubernetes");
    private static final String EVERY_VALUE = "--values=src/test/resources/every-value.yaml";

    @BeforeAll
    static void install() throws IOException {
        Helm.install();
    }

    @Test
    void plainManifestIsFresh() throws IOException, ConfigException {
        Path generated = Path.of("target", "taffrail.yaml");
        Helm.Outcome outcome =
                Helm.run(List.of(FOLDER.resolve("generate").toString(), generated.toString()));
        assertThat(outcome.exitCode()).as(outcome.output()).isZero();

        assertThat(FOLDER.resolve("taffrail.yaml"))
                .as(
                        "the chart has changed; to write the manifest again: deploy/kubernetes/generate")
                .hasSameTextualContentAs(generated);
        Manifest manifest = Manifest.parse(Files.readString(generated));
        ManifestRules.check(manifest, 3);
        assertThat(container(manifest).getImage())
                .isEqualTo("taffrail:" + System.getProperty("taffrail.version"));
    }

    @Test
    void withoutTlsTheConsoleListensOnlyInItsPod() throws IOException, ConfigException {
        Manifest manifest =
                Manifest.parse(Helm.template("--set=console.enabled=true,console.readOnly=true"));

        ManifestRules.check(manifest, 3); // no Service leads to it
        assertThat(
                        manifest.only(V1Deployment.class)
                                .getSpec()
                                .getTemplate()
                                .getSpec()
                                .getContainers()
                                .get(0)
                                .getArgs())
                .containsExactly("console", "--bootstrap=taffrail:9650", "--read-only");
    }

    @Test
    void withTlsTheConsoleTakesTokensAndLacksTheKeyOfTheNodes() throws IOException {
        String secured = "--set=console.enabled=true,tls.secret=nodes,tls.principal=cert:node";
        Manifest manifest =
                Manifest.parse(
                        Helm.template(
                                secured,
                                "--set=console.tlsSecret=pages,console.hosts={logs.example}"));

        var pod = manifest.only(V1Deployment.class).getSpec().getTemplate();
        assertThat(pod.getSpec().getContainers().get(0).getArgs())
                .contains(
                        "--listen=0.0.0.0:9680",
                        "--host=logs.example",
                        "--https-key=/etc/taffrail-console/tls.key")
                .doesNotContain("--share-identity");
        assertThat(pod.getSpec().getVolumes())
                .filteredOn(volume ->
                        volume.getSecret() != null
                                && volume.getSecret().getSecretName().equals("nodes"))
                .flatExtracting(volume -> volume.getSecret().getItems())
                .extracting(item -> item.getKey())
                .containsExactly("ca.crt");
        assertThat(manifest.all(V1Service.class))
                .filteredOn(service ->
                        pod.getMetadata()
                                .getLabels()
                                .entrySet()
                                .containsAll(service.getSpec().getSelector().entrySet()))
                .extracting(service -> service.getMetadata().getName())
                .containsExactly("taffrail-console");
        assertThatThrownBy(() -> Helm.template(secured))
                .hasMessageContaining("Set console.tlsSecret");
    }

    @Test
    void everyValueHasItsPlace() throws IOException, ConfigException {
        String text = Helm.template(EVERY_VALUE, "--kube-version=1.30.0", "--is-upgrade");
        Manifest manifest = Manifest.parse(text);
        ManifestRules.check(manifest, 3);

        NodeConfig config = new PodConfig(manifest).load(4, Map.of(PodConfig.ORDINAL, "4"));
        assertThat(config.rack()).contains("machine");
        assertThat(config.security().orElseThrow().acceptsPlaintext()).isFalse();
        assertThat(text).contains("secretName: node-certificate").doesNotContain("insecure.listen");
        assertThat(config.topics().partitions()).isEqualTo(6);
        assertThat(config.topics().defaults().inherited(TopicSetting.RETENTION_MS))
                .isEqualTo("31536000000");
        assertThat(config.storage().replaceLostDisks()).isTrue();
        assertThat(container(manifest).getEnv())
                .filteredOn(each -> each.getName().equals("TAFFRAIL_JAVA_OPTS"))
                .singleElement()
                .returns("-Xmx2048m -XX:MaxDirectMemorySize=1g", each -> each.getValue());
        assertThat(container(manifest).getLifecycle().getPreStop().getSleep().getSeconds())
                .isEqualTo(3);
        assertThat(container(manifest).getReadinessProbe().getPeriodSeconds()).isEqualTo(7);
        assertThat(manifest.custom().get("ServiceMonitor"))
                .contains("port: http", "targetLabel: cluster", "replacement: default/taffrail");
        assertThat(manifest.custom().get("PrometheusRule"))
                .contains(
                        "rules: logs",
                        "absent(up{cluster=\"default/taffrail\"})",
                        "The metric taffrail_partition_offline names")
                .contains("taffrail_journal_state{cluster=\"default/taffrail\",state=~")
                .doesNotContain("job=", "}{");
        assertThat(manifest.custom().get("Certificate"))
                .contains("commonName: \"node\"", "- logs.example.com", "name: internal-ca");
        assertThat(manifest.custom().get("GRPCRoute"))
                .contains(
                        "name: gateway",
                        "service: taffrail.v1.LogService\n",
                        "service: grpc.health.v1.Health\n")
                .doesNotContain("internal");
        assertThat(manifest.custom().get("HTTPRoute"))
                .contains(
                        "- hooks.example.com",
                        "value: /v1\n",
                        "value: /taffrail.v1.AdminService\n",
                        "request: 0s")
                .doesNotContain("internal");
        assertThat(text).as("with TLS, every host is served").doesNotContain("REST_HOSTS");
        assertThat(manifest.objects())
                .allSatisfy(each ->
                        assertThat(each.getMetadata().getLabels()).containsKey("cost-center"));
        assertThat(manifest.commandPods())
                .hasSize(4)
                .allSatisfy(pod -> {
                    assertThat(pod.getSpec().getNodeSelector()).containsKey("disk");
                    assertThat(pod.getSpec().getTolerations()).hasSize(1);
                    assertThat(pod.getSpec().getContainers().get(0).getResources().getRequests())
                            .containsOnlyKeys("cpu");
                    assertThat(pod.getMetadata().getAnnotations())
                            .containsKey("example.com/sidecar");
                });
        assertThat(text)
                .contains(
                        "image: registry.example.com/logs/taffrail:1.2.3",
                        "- name: registry",
                        "storage: 1Ti",
                        "storageClassName: fast",
                        "kubernetes.io/metadata.name: shop",
                        "kubernetes.io/metadata.name: monitoring",
                        "release: prometheus",
                        "example.com/owner: logs",
                        "team: logs",
                        "disk: ssd",
                        "operator: Exists",
                        "priorityClassName: high",
                        "retention.ms: 31536000000",
                        "minReadySeconds: 35",
                        "maxUnavailable: 0",
                        "unhealthyPodEvictionPolicy: AlwaysAllow",
                        "type: LoadBalancer",
                        "example.com/internal:",
                        "loadBalancerClass: example.com/fast",
                        "- 10.0.0.0/8",
                        "grafana_dashboard: \"1\"",
                        "grafana_folder: logs",
                        "example.com/role: logs",
                        "example.com/backup: daily",
                        "name: TZ",
                        "mountPath: /etc/keys",
                        "cluster check --nodes=5 --controllers=3 --restart")
                .doesNotContain("h2c");
        assertThat(Helm.lint(EVERY_VALUE)).returns(0, Helm.Outcome::exitCode);
    }

    @Test
    void withoutTlsNodesServeHttpUnderTheNamesOfTheChartAndOfTheOperator()
            throws IOException, ConfigException {
        Manifest manifest =
                Manifest.parse(
                        Helm.template(
                                "--set=exposeWithoutTls=true,httpRoute.parentRefs[0].name=gateway",
                                "--set=httpRoute.hostnames={hooks.example.com,*.example.org}",
                                "--set=config.rest\\.hosts=taffrail.logs.svc.corp.example"));

        NodeConfig config = new PodConfig(manifest).load(0, Map.of(PodConfig.ORDINAL, "0"));
        assertThat(config.listen().rest().orElseThrow().hosts())
                .contains(
                        "taffrail.logs",
                        "taffrail-nodes.logs",
                        "hooks.example.com",
                        "taffrail.logs.svc.corp.example");
        assertThat(Helm.template("--set=image.tag=1.1.0"))
                .as("for nodes that lack the setting")
                .doesNotContain("REST_HOSTS");
    }

    /** {@code --reuse-values} renders the new templates with the defaults of the old chart. */
    @Test
    void releasedDefaultsGiveTheSameObjects() throws IOException {
        String removed =
                Stream.of(
                                "apply",
                                "upgradeCheck",
                                "minReadySeconds",
                                "podDisruptionBudget",
                                "probes",
                                "service",
                                "grpcRoute",
                                "httpRoute",
                                "exposeWithoutTls",
                                "prometheusRule",
                                "dashboard",
                                "kafkaGateway",
                                "mirror",
                                "fullnameOverride",
                                "commonLabels",
                                "serviceAccount",
                                "podSecurityContext",
                                "securityContext",
                                "extraEnv",
                                "extraVolumes",
                                "extraVolumeMounts",
                                "hooks",
                                "rack",
                                "tls.caBundle",
                                "tls.issuer",
                                "tls.dnsNames",
                                "storage.annotations")
                        .map(name -> name + "=null")
                        .collect(Collectors.joining(","));

        assertThat(Helm.template("--is-upgrade", "--set=" + removed))
                .isEqualTo(Helm.template("--is-upgrade"));
    }

    @Test
    void aLongNameKeepsItsClaimsAndStillMatchesTheAlerts() throws IOException {
        String release = "a".repeat(42);
        Manifest manifest =
                Manifest.parse(
                        Helm.template(
                                "--name-template=" + release,
                                "--set=serviceMonitor.enabled=true,networkPolicy.enabled=false"));

        assertThat(manifest.only(V1StatefulSet.class).getMetadata().getName())
                .isEqualTo(release + "-taffrai");
        assertThat(manifest.custom().get("ServiceMonitor"))
                .containsPattern("targetLabel: job\\s+replacement: \\S*taffrail");
    }

    @Test
    void anIssuerAndAPlatformsUserNeedNoOtherValues() throws IOException {
        assertThat(
                        Helm.template(
                                "--set=tls.issuer.name=ca,fullnameOverride=log,podSecurityContext.runAsNonRoot=true,securityContext.privileged=false",
                                "--set=podDisruptionBudget.enabled=false,serviceAccount.create=false,upgradeCheck.enabled=false",
                                "--is-upgrade"))
                .contains(
                        "secretName: log-tls",
                        "security.nodes: \"cert:log.default\"",
                        "commonName: \"log.default\"",
                        "privileged: false")
                .doesNotContain(
                        "10001",
                        "kind: PodDisruptionBudget",
                        "kind: ServiceAccount",
                        "pre-upgrade");
    }

    @Test
    void worksAsADependencyWithAVersionOfFlux(@TempDir Path parent) throws IOException {
        String helm = Helm.PROGRAM.toString();
        Files.writeString(
                parent.resolve("Chart.yaml"),
                "{apiVersion: v2, name: parent, version: 1.0.0, dependencies: [{name: taffrail, version: '*', condition: taffrail.enabled}]}");
        Helm.run(
                List.of(
                        helm,
                        "package",
                        "../helm/taffrail",
                        "--version=0.1.0+" + "a".repeat(64),
                        "--destination=" + parent.resolve("charts")));

        Manifest manifest =
                Manifest.parse(
                        Helm.run(
                                        List.of(
                                                helm,
                                                "template",
                                                parent.toString(),
                                                "--set=taffrail.enabled=true,taffrail.insecure=true,taffrail.console.enabled=true"))
                                .output());

        assertThat(manifest.objects())
                .flatMap(each -> each.getMetadata().getLabels().values())
                .allMatch(label -> label.matches("[\\w.-]{1,63}"));
        assertThat(
                        manifest.only(V1Deployment.class)
                                .getSpec()
                                .getTemplate()
                                .getMetadata()
                                .getLabels())
                .doesNotContainKey("helm.sh/chart");

        Files.writeString(
                parent.resolve("Chart.yaml"),
                "{apiVersion: v2, name: parent, version: 1.0.0, dependencies: [{name: taffrail, version: '*', alias: a}, {name: taffrail, version: '*', alias: b}]}");
        assertThat(
                        Helm.run(
                                        List.of(
                                                helm,
                                                "template",
                                                parent.toString(),
                                                "--set=a.insecure=true,b.insecure=true"))
                                .output())
                .contains("has the chart taffrail twice");
    }

    @Test
    void aLabelThatIsGivenTwiceOccursOnce() throws IOException {
        Manifest manifest =
                Manifest.parse(
                        Helm.template(
                                EVERY_VALUE,
                                "--set=commonLabels.own=a,serviceMonitor.labels.own=b,prometheusRule.labels.own=b,dashboard.labels.own=b"));

        assertThat(manifest.custom().values())
                .allSatisfy(text -> assertThat(text).containsOnlyOnce(" own: "));
    }

    @Test
    void podsKeepApartBesideTheUsersAffinity() throws IOException {
        var affinity =
                Manifest.parse(Helm.template(EVERY_VALUE))
                        .only(V1StatefulSet.class)
                        .getSpec()
                        .getTemplate()
                        .getSpec()
                        .getAffinity();

        assertThat(affinity.getNodeAffinity()).isNotNull();
        assertThat(
                        affinity.getPodAntiAffinity()
                                .getPreferredDuringSchedulingIgnoredDuringExecution())
                .extracting(term -> term.getPodAffinityTerm().getTopologyKey())
                .contains("kubernetes.io/hostname", PodConfig.ZONE);
    }

    @Test
    void allPodsTakeTheirCasFromTheBundle() throws IOException {
        Manifest manifest =
                Manifest.parse(
                        Helm.template(
                                EVERY_VALUE,
                                "--set=tls.caBundle.secret=cas,console.enabled=true,console.trustedProxies={10.0.0.1},upgradeCheck.preSync=true"));

        assertThat(
                        Stream.concat(
                                manifest.commandPods().stream(),
                                Stream.of(
                                        manifest.only(V1Deployment.class).getSpec().getTemplate(),
                                        manifest.only(V1StatefulSet.class)
                                                .getSpec()
                                                .getTemplate())))
                .flatMap(pod -> pod.getSpec().getVolumes())
                .filteredOn(volume -> volume.getName().equals("tls"))
                .extracting(
                        volume -> volume.getProjected().getSources().get(0).getSecret().getName())
                .hasSize(6)
                .containsOnly("cas");
    }

    @Test
    void parserFindsMisspeltFieldsAndWrongTypes() throws IOException {
        String text = Files.readString(FOLDER.resolve("taffrail.yaml"));
        for (String mistake : List.of("serviceNames: taffrail-nodes", "serviceName: [a]")) {
            String wrong = text.replace("serviceName: taffrail-nodes", mistake);
            assertThatThrownBy(() -> Manifest.parse(wrong)).hasMessageContaining("serviceName");
        }
    }

    @Test
    void nodeDoesNotStartWithoutTheOrdinalOfItsPod() throws IOException {
        PodConfig config =
                new PodConfig(Manifest.parse(Files.readString(FOLDER.resolve("taffrail.yaml"))));
        assertThatThrownBy(() -> config.load(1, Map.of()))
                .isInstanceOf(ConfigException.class)
                .hasMessageContaining("node.id is ''");
    }

    @Test
    void refusesNonsense() throws IOException {
        refuses("/controllers': value must be one of 1, 3, 5", "controllers=2");
        refuses("/replicas': minimum: got 3, want 5", "controllers=5");
        refuses(
                "heap is 1Gi, but resources.limits.memory is 2Gi: a heap must be smaller than half",
                "heap=1Gi");
        refuses(
                "service.type offers the API outside of Kubernetes, but TLS is not enforced",
                "service.type=LoadBalancer");
        refuses("grpcRoute offers the API", "grpcRoute.parentRefs[0].name=gateway");
        refuses("httpRoute offers the API", "httpRoute.parentRefs[0].name=gateway");
        refuses(
                "Give each its own hostnames",
                "exposeWithoutTls=true",
                "httpRoute.parentRefs[0].name=gateway",
                "grpcRoute.parentRefs[0].name=gateway");
        refuses("prometheusRule needs serviceMonitor", "prometheusRule.enabled=true");
    }

    @Test
    void refusesAllKindsOfNonsense() throws IOException {
        refuses("replicas': minimum", "replicas=0", "controllers=1");
        refuses("replicas': minimum", "replicas=2");
        refuses("additional properties 'replica' not allowed", "replica=3");
        refuses("'^[1-9][0-9]*(M|G|T|P|Mi|Gi|Ti|Pi)$'", "storage.size=100GB");
        refuses("/heap': '2G' does not match pattern", "heap=2G");
        refuses("heap is 2Gi", "heap=2Gi", "javaOptions=-XX:MaxDirectMemorySize=1m");
        refuses("heap is 512Mi", "heap=512Mi", "resources.limits.memory=1024M");
        refuses("invalid propertyName 'node.id'", "config.node\\.id=3");
        refuses("invalid propertyName 'roles'", "config.roles=broker");
        refuses("invalid propertyName 'api'", "config.api.listen=0.0.0.0:1");
        refuses(
                "terminationGracePeriodSeconds is 20, but a node may need 38 s to stop",
                "terminationGracePeriodSeconds=20",
                "config.api\\.stop\\.grace\\.ms=30000");
        refuses("a node may need 128 s to stop", "config.api\\.stop\\.grace\\.ms=2m");
        Helm.Outcome old = Helm.tryTemplate("--kube-version=1.27.0");
        assertThat(old.output()).contains("chart requires kubeVersion: >=1.28.0-0");
    }

    @Test
    void allSizesHoldTogether() throws IOException, ConfigException {
        for (int controllers : List.of(1, 3, 5)) {
            for (int replicas : List.of(controllers, controllers + 1, 12)) {
                for (String version : List.of("1.28.0", "1.30.0", "1.35.0")) {
                    for (String more : List.of("heap=1000Mi", "networkPolicy.enabled=false")) {
                        String text =
                                Helm.template(
                                        "--kube-version=" + version,
                                        "--set=" + more,
                                        "--set=controllers=" + controllers,
                                        "--set=replicas=" + replicas);
                        ManifestRules.check(Manifest.parse(text), controllers);
                    }
                }
                assertThat(Helm.lint("--set=controllers=" + controllers, "--set=replicas=12"))
                        .returns(0, Helm.Outcome::exitCode);
            }
        }
    }

    /** Tests that a release can have another name, and that two releases do not mix. */
    @Test
    void releasesHaveNamesOfTheirOwn() throws IOException, ConfigException {
        Manifest manifest = Manifest.parse(Helm.template("--name-template=orders"));
        ManifestRules.check(manifest, 3);
        assertThat(manifest.only(V1ConfigMap.class).getMetadata().getName())
                .isEqualTo("orders-taffrail");
    }

    private static void refuses(String reason, String... sets) throws IOException {
        Helm.Outcome outcome =
                Helm.tryTemplate(
                        List.of(sets).stream().map("--set="::concat).toArray(String[]::new));
        assertThat(outcome.exitCode()).as(String.join(" ", sets)).isNotZero();
        assertThat(outcome.output()).contains(reason);
    }

    private static V1Container container(Manifest manifest) {
        return manifest.only(V1StatefulSet.class)
                .getSpec()
                .getTemplate()
                .getSpec()
                .getContainers()
                .get(0);
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.taffrail.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import io.kubernetes.client.openapi.models.V1PodSpec;
import io.kubernetes.client.openapi.models.V1StatefulSet;
import io.taffrail.broker.backups.take.BackupSettings;
import io.taffrail.broker.node.config.ConfigException;
import io.taffrail.tier.store.S3Options;
import io.taffrail.tier.store.StoreSettings;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests of the chart's values for tiered storage. */
@Tag("tools")
final class TierChartTest {
    private static final String BUCKET = "--set=tier.store=s3://logs/prod";

    @BeforeAll
    static void install() throws IOException {
        Helm.install();
    }

    private static V1PodSpec pod(Manifest manifest) {
        return manifest.only(V1StatefulSet.class).getSpec().getTemplate().getSpec();
    }

    private static StoreSettings store(Manifest manifest) throws IOException, ConfigException {
        ManifestRules.check(manifest, 3);
        return new PodConfig(manifest).load(0, Map.of(PodConfig.ORDINAL, "0")).tier().store();
    }

    @Test
    void nodesGetTheBucketItsCaAndItsKeys() throws IOException, ConfigException {
        Manifest manifest =
                Manifest.parse(
                        Helm.template(
                                BUCKET,
                                "--set=tier.s3.endpoint=https://s3.example.com,tier.s3.region=north",
                                "--set=tier.s3.addressing=virtual,tier.s3.storageClass=STANDARD_IA",
                                "--set=tier.s3.encryption=aws:kms,tier.s3.kmsKey=alias/logs",
                                "--set=tier.s3.keys.secret=bucket,tier.s3.keys.idKey=user",
                                "--set=tier.s3.caBundle.configMap=cas,tier.s3.caBundle.key=all.pem"));

        assertThat(store(manifest))
                .isEqualTo(
                        new StoreSettings(
                                "s3://logs/prod",
                                Optional.of(URI.create("https://s3.example.com")),
                                Optional.of("north"),
                                Optional.of(Path.of("/etc/taffrail-tier/ca.crt")),
                                new S3Options(
                                        S3Options.Addressing.VIRTUAL,
                                        Optional.of("aws:kms"),
                                        Optional.of("alias/logs"),
                                        Optional.of("STANDARD_IA"))));
        assertThat(pod(manifest).getContainers().get(0).getEnv())
                .filteredOn(variable -> variable.getName().startsWith("AWS_"))
                .extracting(variable -> {
                    var source = variable.getValueFrom().getSecretKeyRef();
                    return variable.getName() + " " + source.getName() + "/" + source.getKey();
                })
                .containsExactly(
                        "AWS_ACCESS_KEY_ID bucket/user",
                        "AWS_SECRET_ACCESS_KEY bucket/AWS_SECRET_ACCESS_KEY");
        assertThat(pod(manifest).getVolumes())
                .filteredOn(volume -> volume.getName().equals("tier-ca"))
                .flatExtracting(volume -> volume.getProjected().getSources())
                .flatExtracting(source -> source.getConfigMap().getItems())
                .extracting(item -> item.getKey() + " " + item.getPath())
                .containsExactly("all.pem ca.crt");
    }

    @Test
    void nodesGetTheTimesOfBackups() throws IOException, ConfigException {
        Manifest manifest =
                Manifest.parse(
                        Helm.template(BUCKET, "--set=backup.interval=5m,backup.retention=2d"));

        assertThat(new PodConfig(manifest).load(0, Map.of(PodConfig.ORDINAL, "0")).tier().backups())
                .isEqualTo(
                        new BackupSettings(
                                Optional.of(Duration.ofMinutes(5)), Duration.ofDays(2), true));
    }

    @Test
    void podsWithARoleNeedOnlyTheBucket() throws IOException, ConfigException {
        Manifest manifest = Manifest.parse(Helm.template(BUCKET));

        assertThat(store(manifest))
                .isEqualTo(
                        new StoreSettings(
                                "s3://logs/prod",
                                Optional.empty(),
                                Optional.empty(),
                                Optional.empty()));
        assertThat(pod(manifest).getContainers().get(0).getEnv())
                .noneMatch(variable -> variable.getName().startsWith("AWS_"));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "tier.s3.region=north | tier.s3 needs a bucket",
                "tier.store=/mnt/tier,tier.s3.keys.secret=bucket | tier.s3 needs a bucket",
                "tier.store=logs/prod | store",
                "backup.interval=5m | backup.interval needs tier.store",
                "tier.store=s3://logs,tier.s3.kmsKey=k | needs tier.s3.encryption",
                "tier.store=s3://logs,tier.s3.endpoint=https://id:key@host | endpoint",
                "tier.store=s3://logs,tier.s3.caBundle.secret=a,tier.s3.caBundle.configMap=b | choose one"
            })
    void refusesValuesThatCannotWork(String values, String reason) throws IOException {
        Helm.Outcome outcome = Helm.tryTemplate("--set=" + values);

        assertThat(outcome.exitCode()).isNotZero();
        assertThat(outcome.output()).contains(reason);
    }
}

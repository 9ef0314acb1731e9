// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the choice of keys. STS is on loopback, the profiles are the test's, and the machine's role
 * is off.
 */
final class S3KeysTest {
    private final Properties original = (Properties) System.getProperties().clone();
    @TempDir private Path folder;

    @BeforeEach
    void isolate() throws IOException {
        System.setProperty("aws.disableEc2Metadata", "true");
        System.setProperty("aws.region", "us-east-1");
        System.setProperty("aws.profile", "default");
        setFile("aws.configFile", "[default]\nregion=us-east-1\n");
        setFile("aws.sharedCredentialsFile", "");
    }

    @AfterEach
    void reset() {
        System.setProperties(original);
    }

    private void setFile(String property, String text) throws IOException {
        System.setProperty(property, Files.writeString(folder.resolve(property), text).toString());
    }

    private static String sourceWith(Map<String, String> variables) {
        try (S3Keys keys = S3Keys.find(variables)) {
            return keys.source();
        }
    }

    @Test
    void theFirstSourceThatIsSetUpCounts() throws IOException {
        Map<String, String> container =
                Map.of("AWS_CONTAINER_CREDENTIALS_FULL_URI", "http://127.0.0.1/");
        assertThat(sourceWith(Map.of())).endsWith("machine");
        assertThat(sourceWith(container)).endsWith("container");

        setFile(
                "aws.sharedCredentialsFile",
                "[default]\naws_access_key_id=a\naws_secret_access_key=b\n");
        assertThat(sourceWith(container)).isEqualTo("the profile default");
        assertThat(sourceWith(Map.of("AWS_ACCESS_KEY_ID", "a", "AWS_SECRET_ACCESS_KEY", "b")))
                .isEqualTo("the environment");
    }

    @Test
    void aRoleThatFailsGivesItsReasonAndNoOtherKeys() throws IOException {
        try (WireServer sts =
                WireServer.answering(
                        "403 Forbidden",
                        "<ErrorResponse><Error><Code>AccessDenied</Code><Message>the audience is wrong</Message></Error></ErrorResponse>")) {
            String url = "http://" + sts.address();
            System.setProperty("aws.endpointUrlSts", url);
            System.setProperty("aws.roleArn", "arn:aws:iam::1:role/logs");
            setFile("aws.webIdentityTokenFile", "token");
            setFile(
                    "aws.sharedCredentialsFile",
                    "[default]\naws_access_key_id=a\naws_secret_access_key=b\n");
            StoreSettings settings =
                    new StoreSettings(
                            "s3://logs",
                            Optional.of(URI.create(url)),
                            Optional.of("north"),
                            Optional.empty());

            try (ObjectStore store =
                    new S3Store(
                            settings,
                            () -> S3Keys.find(Map.of()),
                            new HttpProxyChooser(Map.of()),
                            Duration.ofSeconds(30))) {
                assertThatThrownBy(() -> store.delete("a"))
                        .hasMessageContainingAll("role/logs gave no keys", "the audience is wrong");
            }
            assertThat(sts.heads()).isNotEmpty().allMatch(head -> head.startsWith("POST"));
        }
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.store;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.URI;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import software.amazon.awssdk.awscore.exception.AwsErrorDetails;
import software.amazon.awssdk.awscore.exception.AwsServiceException;

/** Tests the advice for a wrong way to the store. Nothing connects. */
final class S3FailuresTest {
    @ParameterizedTest
    @CsvSource({
        "https://s3.test/logs, 404, NoSuchKey, Remove the bucket",
        "https://logs.s3.test, 404, NoSuchKey, Remove the bucket",
        "https://s3.test, 404, NoSuchKey, Check the settings",
        "https://s3.test, 403, '', rules of any proxy"
    })
    void namesTheLikelyCause(URI endpoint, int status, String code, String advice) {
        StoreSettings settings =
                new StoreSettings(
                        "s3://logs", Optional.of(endpoint), Optional.empty(), Optional.empty());
        AwsServiceException answer =
                AwsServiceException.builder()
                        .statusCode(status)
                        .awsErrorDetails(AwsErrorDetails.builder().errorCode(code).build())
                        .build();

        assertThat(new S3Failures(settings).translate(S3Failures.Action.LIST, "", answer))
                .hasMessageContaining(advice);
    }
}

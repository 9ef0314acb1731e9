// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.store;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.ContainerCredentialsProvider;
import software.amazon.awssdk.auth.credentials.EnvironmentVariableCredentialsProvider;
import software.amazon.awssdk.auth.credentials.InstanceProfileCredentialsProvider;
import software.amazon.awssdk.auth.credentials.ProfileCredentialsProvider;
import software.amazon.awssdk.auth.credentials.SystemPropertyCredentialsProvider;
import software.amazon.awssdk.auth.credentials.WebIdentityTokenFileCredentialsProvider;
import software.amazon.awssdk.core.SdkSystemSetting;
import software.amazon.awssdk.profiles.Profile;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.profiles.ProfileFileSystemSetting;
import software.amazon.awssdk.utils.SdkAutoCloseable;

/**
 * Provides the AWS credentials for S3 from the first source that is set up, in the order of the
 * SDK. Thread-safe.
 *
 * <p>The SDK's own chain takes the first source that <i>answers</i>, and keeps it. So one failure
 * of STS would give a pod the role of its machine (aws/aws-sdk-java-v2#3896).
 *
 * @param source name for messages
 */
record S3Keys(String source, AwsCredentialsProvider provider)
        implements AwsCredentialsProvider, SdkAutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(S3Keys.class);
    private static final List<String> PROFILE_SOURCES =
            List.of(
                    "aws_access_key_id",
                    "role_arn",
                    "credential_process",
                    "sso_account_id",
                    "sso_session");

    /** Chooses the source. Reads the files of the profiles, but asks no server for keys. */
    static S3Keys find(Map<String, String> variables) {
        if (hasKey(setting -> System.getProperty(setting.property(), ""))) {
            return new S3Keys(
                    "Java's system properties", SystemPropertyCredentialsProvider.create());
        }
        if (hasKey(setting -> variables.getOrDefault(setting.environmentVariable(), ""))) {
            return new S3Keys("the environment", EnvironmentVariableCredentialsProvider.create());
        }
        Function<SdkSystemSetting, String> either =
                setting ->
                        System.getProperty(
                                setting.property(),
                                variables.getOrDefault(setting.environmentVariable(), ""));
        if (hasBoth(
                either,
                SdkSystemSetting.AWS_WEB_IDENTITY_TOKEN_FILE,
                SdkSystemSetting.AWS_ROLE_ARN)) {
            return new S3Keys(
                    "the role " + either.apply(SdkSystemSetting.AWS_ROLE_ARN),
                    WebIdentityTokenFileCredentialsProvider.create());
        }
        String profile = ProfileFileSystemSetting.AWS_PROFILE.getStringValueOrThrow();
        if (hasSource(profile)) {
            return new S3Keys("the profile " + profile, ProfileCredentialsProvider.create());
        }
        if (!either.apply(SdkSystemSetting.AWS_CONTAINER_CREDENTIALS_RELATIVE_URI).isBlank()
                || !either.apply(SdkSystemSetting.AWS_CONTAINER_CREDENTIALS_FULL_URI).isBlank()) {
            return new S3Keys(
                    "the role of the container", ContainerCredentialsProvider.builder().build());
        }
        return new S3Keys("the role of the machine", InstanceProfileCredentialsProvider.create());
    }

    private static boolean hasKey(Function<SdkSystemSetting, String> values) {
        return hasBoth(
                values, SdkSystemSetting.AWS_ACCESS_KEY_ID, SdkSystemSetting.AWS_SECRET_ACCESS_KEY);
    }

    private static boolean hasBoth(
            Function<SdkSystemSetting, String> values,
            SdkSystemSetting first,
            SdkSystemSetting second) {
        long count = Stream.of(first, second).map(values).filter(value -> !value.isBlank()).count();
        if (count == 1) {
            LOG.warn("only one of {} and {} is set, so it is ignored", first, second);
        }
        return count == 2;
    }

    private static boolean hasSource(String name) {
        Optional<Profile> profile = ProfileFile.defaultProfileFile().profile(name);
        if (profile.isEmpty() && !name.equals("default")) {
            LOG.warn("AWS_PROFILE is ignored, because there is no profile '{}'", name);
        }
        return profile.filter(
                        found -> PROFILE_SOURCES.stream().anyMatch(found.properties()::containsKey))
                .isPresent();
    }

    @Override
    public AwsCredentials resolveCredentials() {
        try {
            return provider.resolveCredentials();
        } catch (RuntimeException e) {
            throw new IllegalStateException(source + " gave no keys", e);
        }
    }

    @Override
    public void close() {
        if (provider instanceof SdkAutoCloseable closeable) {
            closeable.close();
        }
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.store;

import io.taffrail.model.PlainText;
import io.taffrail.tier.store.StoreException.Kind;
import java.io.IOException;
import java.net.UnknownHostException;
import java.security.cert.CertificateException;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;
import software.amazon.awssdk.awscore.exception.AwsErrorDetails;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.core.exception.SdkServiceException;
import software.amazon.awssdk.http.SdkHttpResponse;

/**
 * Translates the AWS SDK's exceptions into a {@code StoreException} of the right kind, with advice
 * for the operator. The codes are those of the page "Error responses" in the API reference of S3.
 * Thread-safe.
 */
final class S3Failures {
    /** Request to a store, with the permission that it needs. */
    enum Action {
        PUT("write", "s3:PutObject"),
        // Without the second one, S3 answers 403 for an object that does not exist.
        GET("read", "s3:GetObject and s3:ListBucket"),
        LIST("list", "s3:ListBucket"),
        DELETE("delete", "s3:DeleteObject");

        private final String verb;
        private final String permission;

        Action(String verb, String permission) {
            this.verb = verb;
            this.permission = permission;
        }
    }

    private record Diagnosis(Kind kind, String advice) {}

    /** Length up to which a text is quoted whole. A denial of AWS has its reason after two ARNs. */
    private static final int MAX_QUOTED_CHARS = 1_000;

    /** Length of the start and of the end that remain of a longer text. */
    private static final int EXCERPT_CHARS = 200;

    private final StoreSettings settings;

    S3Failures(StoreSettings settings) {
        this.settings = settings;
    }

    /** Returns the URL of an object or a folder. */
    String url(String key) {
        return "s3://" + settings.bucket() + "/" + settings.prefix() + key;
    }

    StoreException of(Kind kind, Action action, String key, String reason) {
        return of(kind, action, key, reason, null);
    }

    private StoreException of(
            Kind kind, Action action, String key, String reason, Throwable cause) {
        String server = settings.endpoint().map(endpoint -> " at " + endpoint).orElse("");
        return new StoreException(
                kind, "cannot " + action.verb + " " + url(key) + server + ": " + reason, cause);
    }

    StoreException translate(Action action, String key, Exception failure) {
        Optional<StoreException> known = find(failure, StoreException.class);
        if (known.isPresent()) {
            return known.get();
        }
        if (failure instanceof AwsServiceException answer) {
            // The SDK's exception is not the cause, because it has the server's text in full.
            Diagnosis diagnosis = diagnose(action, answer);
            StoreException result =
                    of(diagnosis.kind, action, key, diagnosis.advice + " (" + quote(answer) + ")");
            return isOverload(answer) ? result.asOverload() : result;
        }
        Diagnosis diagnosis = diagnoseTransfer(failure);
        Throwable transfer =
                causes(failure).filter(IOException.class::isInstance).findFirst().orElse(failure);
        return of(
                diagnosis.kind,
                action,
                key,
                diagnosis.advice + " (" + reasonOf(transfer) + ")",
                failure);
    }

    /** Returns S3's name for an error, or an empty text if the answer has none. */
    private static String code(AwsServiceException answer) {
        return details(answer).map(AwsErrorDetails::errorCode).orElse("");
    }

    private Diagnosis diagnose(Action action, AwsServiceException answer) {
        return switch (code(answer)) {
            case "NoSuchKey" ->
                    answer.statusCode() == 404 && (action == Action.GET || action == Action.DELETE)
                            ? new Diagnosis(Kind.MISSING, "the object does not exist")
                            : diagnoseStatus(action, answer);
            case "NoSuchBucket", "InvalidBucketName" ->
                    refused(
                            "the bucket "
                                    + settings.bucket()
                                    + " does not exist. Create it, or correct tier.store");
            case "InvalidAccessKeyId" ->
                    refused("the store does not know the key id. Correct AWS_ACCESS_KEY_ID");
            case "SignatureDoesNotMatch" ->
                    refused(
                            "the secret key is wrong, or a proxy changes the requests. Correct AWS_SECRET_ACCESS_KEY");
            case "ExpiredToken", "InvalidToken", "TokenRefreshRequired" ->
                    refused("the session token is invalid or has expired. Renew the keys");
            case "RequestTimeTooSkewed" ->
                    refused(
                            "the clocks of this machine and the store differ too much. Correct the wrong clock");
            case "PermanentRedirect",
                    "AuthorizationHeaderMalformed",
                    "IllegalLocationConstraintException",
                    "InvalidRegion" ->
                    wrongRegion(answer);
            case "InvalidObjectState" ->
                    refused(
                            "the object is archived. Restore it, and remove the lifecycle rule that archives objects");
            case "EntityTooLarge" -> tooLarge();
            case "InvalidStorageClass" ->
                    refused("the store lacks this storage class. Correct tier.s3.storage.class");
            case "SecondLevelDomainForbidden", "PathStyleDomainForbidden" ->
                    refused(
                            "the store needs the bucket in the host name. Set tier.s3.addressing to virtual");
            case "InvalidRange" -> new Diagnosis(Kind.DAMAGED, "the object is too short");
            case "BadDigest", "InvalidDigest" ->
                    new Diagnosis(Kind.DAMAGED, "the bytes that arrived do not match their MD5");
            case "SlowDown" ->
                    unavailable("the store throttles requests. Raise its limits if this lasts");
            case "RequestTimeout", "IncompleteBody", "OperationAborted" ->
                    unavailable("the transfer broke. Check the network if this lasts");
            default -> diagnoseStatus(action, answer);
        };
    }

    private Diagnosis diagnoseStatus(Action action, AwsServiceException answer) {
        int status = answer.statusCode();
        if (status == 413) {
            return tooLarge();
        }
        if (status == 407) {
            return refused(
                    "the proxy needs a valid user and password. Put them into its URL in HTTP_PROXY");
        }
        if (status == 403 && quote(answer).contains("kms:")) {
            return refused(
                    "access to the KMS key is denied. Allow kms:GenerateDataKey and kms:Decrypt on it for the keys in use");
        }
        if ((status == 401 || status == 403) && code(answer).isEmpty()) {
            return refused(
                    "access is denied, but the answer is not one of S3. Check the rules of any proxy, and tier.s3.endpoint");
        }
        if (status == 401 || status == 403) {
            return refused(
                    "access is denied. Allow "
                            + action.permission
                            + " on the bucket "
                            + settings.bucket()
                            + " for the keys in use"
                            + (action == Action.PUT
                                    ? ", and set tier.s3.encryption if its policy demands that"
                                    : ""));
        }
        if (status == 301) {
            return wrongRegion(answer);
        }
        if (status >= 500 || status == 408 || status == 409 || status == 429 || status == 307) {
            return unavailable("the store cannot serve requests now. Check it if this lasts");
        }
        if (!code(answer).isEmpty() && endpointHasBucket()) {
            return refused(
                    "the store rejects the request. Remove the bucket from tier.s3.endpoint, or check the settings of the bucket");
        }
        // A proxy answers 404 while it has no route to the store.
        return code(answer).isEmpty()
                ? unavailable("the answer is not one of S3. Check tier.s3.endpoint and any proxy")
                : refused("the store rejects the request. Check the settings of the bucket");
    }

    private boolean endpointHasBucket() {
        String bucket = settings.bucket();
        return settings.endpoint()
                .filter(url ->
                        url.getHost().startsWith(bucket + ".")
                                || (url.getPath() + "/").contains("/" + bucket + "/"))
                .isPresent();
    }

    private static Diagnosis tooLarge() {
        return refused(
                "the object is too large for the store or a proxy. Raise that limit, or set the topic's segment.bytes well below it");
    }

    private static Diagnosis wrongRegion(AwsServiceException answer) {
        return refused(
                "the region is wrong. Set tier.s3.region to "
                        + details(answer)
                                .map(AwsErrorDetails::sdkHttpResponse)
                                .flatMap(http -> http.firstMatchingHeader("x-amz-bucket-region"))
                                .map(S3Failures::plain)
                                .orElse("the region of the bucket"));
    }

    private static Diagnosis diagnoseTransfer(Exception failure) {
        if (find(failure, CertificateException.class).isPresent()) {
            return refused(
                    "the store's certificate is not trusted. Set tier.s3.ca.file to its CA, and use a host name that the certificate has");
        }
        if (find(failure, UnknownHostException.class).isPresent()) {
            return unavailable("the host name is unknown. Check tier.s3.endpoint and DNS");
        }
        if (find(failure, SSLException.class).isPresent()) {
            return unavailable("TLS failed. Check the network, and that the endpoint offers TLS");
        }
        return unavailable("no complete answer arrived. Check the store and the network");
    }

    private static Diagnosis refused(String advice) {
        return new Diagnosis(Kind.REFUSED, advice);
    }

    private static Diagnosis unavailable(String advice) {
        return new Diagnosis(Kind.UNAVAILABLE, advice);
    }

    private static String quote(AwsServiceException answer) {
        String message = details(answer).map(AwsErrorDetails::errorMessage).orElse("");
        String page =
                details(answer)
                        .map(AwsErrorDetails::sdkHttpResponse)
                        .flatMap(SdkHttpResponse::statusText)
                        .orElse("");
        String text = code(answer).isEmpty() ? page : code(answer) + ": " + message;
        return plain(("HTTP " + answer.statusCode() + " " + text).strip());
    }

    private static Optional<AwsErrorDetails> details(AwsServiceException answer) {
        return Optional.ofNullable(answer.awsErrorDetails());
    }

    /**
     * Returns the type of a failure's root, and each message in its chain that says something new.
     */
    static String reasonOf(Throwable failure) {
        StringBuilder text =
                new StringBuilder(
                        causes(failure)
                                .reduce((outer, inner) -> inner)
                                .orElseThrow()
                                .getClass()
                                .getSimpleName());
        for (String message :
                causes(failure).map(Throwable::getMessage).filter(Objects::nonNull).toList()) {
            if (text.indexOf(message) < 0) {
                text.append(": ").append(message);
            }
        }
        return plain(text.toString());
    }

    /** Returns whether a service, such as STS, has throttled a request or failed on its side. */
    static boolean isOverload(Throwable failure) {
        return find(failure, SdkServiceException.class)
                .filter(answer -> answer.statusCode() >= 500 || answer.isThrottlingException())
                .isPresent();
    }

    /** Returns a foreign text as one short line. */
    static String plain(String foreign) {
        String text = String.valueOf(foreign);
        return PlainText.line(
                text.length() > MAX_QUOTED_CHARS
                        ? text.substring(0, EXCERPT_CHARS)
                                + " ... "
                                + text.substring(text.length() - EXCERPT_CHARS)
                        : text);
    }

    private static <T> Optional<T> find(Throwable failure, Class<T> type) {
        return causes(failure).filter(type::isInstance).map(type::cast).findFirst();
    }

    private static Stream<Throwable> causes(Throwable failure) {
        return Stream.iterate(failure, Objects::nonNull, Throwable::getCause).limit(20);
    }
}

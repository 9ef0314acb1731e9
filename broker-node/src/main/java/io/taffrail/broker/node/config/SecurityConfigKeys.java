// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node.config;

import com.google.common.base.Preconditions;
import com.google.common.base.Splitter;
import io.taffrail.broker.security.CertificateMapping;
import io.taffrail.broker.security.SecurityConfig;
import io.taffrail.model.access.NamePattern;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Defines the keys of the {@link ConfigTable} that configure security, such as TLS and tokens, and
 * finds values that contradict each other.
 */
final class SecurityConfigKeys {
    private static final ConfigValueType<Optional<Path>> FILE =
            ConfigValueType.orEmpty(ConfigValueType.directory());

    private static final ConfigKey<Optional<Path>> CERTIFICATE =
            new ConfigKey<>(
                    "tls.certificate",
                    FILE,
                    "",
                    "PEM file with this node's certificate, followed by intermediate CAs."
                            + " It turns [security](../install/security.md) on. Changes of the TLS files"
                            + " apply without a restart.");
    private static final ConfigKey<Optional<Path>> KEY =
            new ConfigKey<>(
                    "tls.key",
                    FILE,
                    "",
                    "PEM file with the unencrypted key of that certificate: RSA, P-256 or P-384.");
    private static final ConfigKey<Optional<Path>> API_CERTIFICATE =
            new ConfigKey<>(
                    "tls.api.certificate",
                    FILE,
                    "",
                    "PEM file with the certificate that the API port shows to clients. It may"
                            + " come from any CA, and be only for servers. Empty: `tls.certificate`.");
    private static final ConfigKey<Optional<Path>> API_KEY =
            new ConfigKey<>("tls.api.key", FILE, "", "PEM file with the key of that certificate.");
    private static final ConfigKey<Optional<Path>> CA =
            new ConfigKey<>(
                    "tls.ca",
                    FILE,
                    "",
                    "PEM file with the CAs that issue the certificates of nodes and " + "clients.");
    private static final ConfigKey<SecurityConfig.Mode> MODE =
            new ConfigKey<>(
                    "security.mode",
                    ConfigValueType.oneOf(SecurityConfig.Mode.class),
                    "enforce",
                    "Step in securing a running cluster. accept: serves TLS and "
                            + "plaintext. prefer: also connects to other nodes with TLS. enforce: "
                            + "serves only TLS. Until then, callers without TLS may do everything.");
    private static final ConfigKey<List<NamePattern>> NODES =
            new ConfigKey<>(
                    "security.nodes",
                    principals("cert:NAME or cert:PREFIX*", "cert:.+"),
                    "",
                    "Principals of the nodes' certificates. Only they may use Raft and "
                            + "the internal services. Required with TLS.");
    private static final ConfigKey<List<NamePattern>> ADMINISTRATORS =
            new ConfigKey<>(
                    "security.administrators",
                    principals("cert:NAME or token:SUBJECT, or a prefix with *", "(cert|token):.+"),
                    "",
                    "Principals that have all permissions without a rule, and no quota.");
    private static final ConfigKey<CertificateMapping> MAPPING =
            new ConfigKey<>(
                    "security.certificate.mapping",
                    ConfigValueType.withReason(
                            "cn, subject, dns, uri or email, each also as FIELD:REGEX; or several, separated by spaces",
                            CertificateMapping::parse),
                    "cn",
                    "Field of a certificate that is the NAME in its principal "
                            + "`cert:NAME`. The first rule that matches counts. The first group of "
                            + "a regular expression selects a part.");
    private static final ConfigKey<Optional<String>> ISSUER =
            new ConfigKey<>(
                    "jwt.issuer",
                    ConfigValueType.optionalName(),
                    "",
                    "Claim `iss` of accepted JSON Web Tokens. Empty: none are accepted.");
    private static final ConfigKey<Optional<String>> AUDIENCE =
            new ConfigKey<>(
                    "jwt.audience",
                    ConfigValueType.optionalName(),
                    "",
                    "Value that the claim `aud` must contain.");
    private static final ConfigKey<Optional<URI>> JWKS =
            new ConfigKey<>(
                    "jwt.keys",
                    ConfigValueType.orEmpty(
                            ConfigValueType.withReason(
                                    "a path, an https URL, or an http URL of this machine",
                                    SecurityConfigKeys::location)),
                    "",
                    "The issuer's JSON Web Key Set. It is read again after five minutes, "
                            + "and when a token names an unknown key.");
    private static final ConfigKey<Optional<Path>> FETCH_CA =
            new ConfigKey<>(
                    "jwt.fetch.ca",
                    FILE,
                    "",
                    "PEM file with the CAs of that URL. Empty: those of Java.");
    private static final ConfigKey<Optional<Path>> FETCH_TOKEN =
            new ConfigKey<>(
                    "jwt.fetch.token.file",
                    FILE,
                    "",
                    "File with a bearer token for that URL, as Kubernetes wants one.");
    private static final ConfigKey<String> PRINCIPAL_CLAIM =
            new ConfigKey<>(
                    "jwt.principal.claim",
                    ConfigValueType.withReason("the name of a claim", SecurityConfigKeys::claim),
                    "sub",
                    "Claim that is the SUBJECT in the principal `token:SUBJECT`. Choose one"
                            + " that users cannot change themselves.");
    private static final ConfigKey<Duration> CLOCK_SKEW =
            new ConfigKey<>(
                    "jwt.clock.skew.ms",
                    ConfigValueType.millis(Duration.ZERO, Duration.ofMinutes(10)),
                    "0",
                    "Time for which a token still counts after its claim `exp`. It counts as"
                            + " long before its claim `nbf`, and at least a minute.");
    private static final ConfigKey<Boolean> PROTECTS_METRICS =
            new ConfigKey<>(
                    "http.metrics.protected",
                    ConfigValueType.flag(),
                    "false",
                    "Whether the HTTP port uses TLS, and `/metrics` needs the permission "
                            + "`describe cluster`. Metrics contain the names of topics, groups and "
                            + "principals.");
    private static final ConfigKey<Optional<Path>> AUDIT_FILE =
            new ConfigKey<>(
                    "audit.file",
                    FILE,
                    "",
                    "File to which the audit log is appended. Empty: stdout.");

    static final ConfigSection SECTION =
            new ConfigSection(
                    "Security",
                    List.of(
                            CERTIFICATE,
                            KEY,
                            API_CERTIFICATE,
                            API_KEY,
                            CA,
                            MODE,
                            NODES,
                            ADMINISTRATORS,
                            MAPPING,
                            ISSUER,
                            AUDIENCE,
                            JWKS,
                            FETCH_CA,
                            FETCH_TOKEN,
                            PRINCIPAL_CLAIM,
                            CLOCK_SKEW,
                            PROTECTS_METRICS,
                            AUDIT_FILE));

    private SecurityConfigKeys() {}

    /** Returns the type of lists of principals. A comma inside a subject does not separate. */
    private static ConfigValueType<List<NamePattern>> principals(String allowed, String form) {
        return ConfigValueType.withReason(
                "empty, or " + allowed + "; or several, separated by commas",
                text -> {
                    List<NamePattern> all =
                            Splitter.onPattern(",(?![A-Za-z0-9.]+=)")
                                    .trimResults()
                                    .omitEmptyStrings()
                                    .splitToStream(text)
                                    .map(NamePattern::parse)
                                    .toList();
                    Preconditions.checkArgument(
                            all.stream().allMatch(each -> each.text().matches(form)));
                    return all;
                });
    }

    private static String claim(String text) {
        Preconditions.checkArgument(!text.isBlank());
        return text;
    }

    private static URI location(String text) {
        if (!text.contains("://")) {
            return ConfigValueType.directory().parse(text).toUri();
        }
        URI address = URI.create(text);
        Preconditions.checkArgument(address.getHost() != null);
        Preconditions.checkArgument(
                text.startsWith("https:")
                        || (text.startsWith("http:")
                                && HostAddressChecks.isLoopback(address.getHost())));
        return address;
    }

    /**
     * Returns whether callers need no identity. False if that is unknown, because a value is
     * invalid.
     */
    static boolean isOpen(ConfigValues values) {
        return values.sound(CERTIFICATE, MODE)
                && (!isSet(values, CERTIFICATE) || values.get(MODE) != SecurityConfig.Mode.ENFORCE);
    }

    /**
     * Adds the keys that are missing. A setting without effect is an error, because its author
     * thinks that the node is protected.
     */
    static void findConflicts(ConfigValues values, List<String> problems) {
        if (!values.sound(SECTION.keys().toArray(ConfigKey<?>[]::new))) {
            return;
        }
        require(values, problems, SECTION.keys(), List.of(CERTIFICATE, KEY, CA, NODES));
        require(
                values,
                problems,
                List.of(API_CERTIFICATE, API_KEY),
                List.of(API_CERTIFICATE, API_KEY));
        require(
                values,
                problems,
                List.of(ISSUER, AUDIENCE, JWKS, FETCH_CA, FETCH_TOKEN, PRINCIPAL_CLAIM, CLOCK_SKEW),
                List.of(ISSUER, AUDIENCE, JWKS));
    }

    static boolean hasSoundMode(ConfigValues values) {
        return values.sound(CERTIFICATE, MODE);
    }

    static boolean hasCertificate(ConfigValues values) {
        return isSet(values, CERTIFICATE);
    }

    private static void require(
            ConfigValues values,
            List<String> problems,
            List<ConfigKey<?>> triggers,
            List<ConfigKey<?>> needed) {
        String missing =
                needed.stream()
                        .filter(key -> !isSet(values, key))
                        .map(ConfigKey::name)
                        .collect(Collectors.joining(", "));
        triggers.stream()
                .filter(key -> isSet(values, key) && !missing.isEmpty())
                .findFirst()
                .ifPresent(key ->
                        problems.add(
                                values.describe(key)
                                        + ", which also needs "
                                        + missing
                                        + ": see docs/install/security.md"));
    }

    private static boolean isSet(ConfigValues values, ConfigKey<?> key) {
        return key.equals(MODE)
                ? values.isGiven(key)
                : !values.get(key).equals(key.type().parse(key.builtIn()));
    }

    static Optional<SecurityConfig> assemble(ConfigValues values) {
        Optional<SecurityConfig.Tokens> tokens =
                values.get(ISSUER)
                        .map(issuer ->
                                new SecurityConfig.Tokens(
                                        issuer,
                                        values.get(AUDIENCE).orElseThrow(),
                                        values.get(JWKS).orElseThrow(),
                                        values.get(FETCH_CA),
                                        values.get(FETCH_TOKEN),
                                        values.get(PRINCIPAL_CLAIM),
                                        values.get(CLOCK_SKEW)));
        Optional<SecurityConfig.ApiCertificate> api =
                values.get(API_CERTIFICATE)
                        .map(file ->
                                new SecurityConfig.ApiCertificate(
                                        file, values.get(API_KEY).orElseThrow()));
        return values.get(CERTIFICATE)
                .map(certificate ->
                        new SecurityConfig(
                                certificate,
                                values.get(KEY).orElseThrow(),
                                api,
                                values.get(CA).orElseThrow(),
                                values.get(MODE),
                                values.get(MAPPING),
                                values.get(NODES),
                                values.get(ADMINISTRATORS),
                                tokens,
                                values.get(PROTECTS_METRICS),
                                values.get(AUDIT_FILE)));
    }
}

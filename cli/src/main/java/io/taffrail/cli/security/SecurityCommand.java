// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.security;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.net.InetAddresses;
import io.taffrail.api.transport.Pem;
import io.taffrail.api.transport.SecretFile;
import io.taffrail.cli.CommandFailedException;
import io.taffrail.cli.JsonLines;
import io.taffrail.cli.OutputOption;
import io.taffrail.cli.QuantityConverters;
import io.taffrail.cli.Streams;
import io.taffrail.model.PlainText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.KeyPair;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code taffrail security} with its commands. */
@Command(name = "security", description = "Create and renew the certificates of a cluster.")
public final class SecurityCommand {
    static final String REPLACE_THE_CA = "docs/install/security.md#replace-the-ca";

    private static final String NODE = "node";
    private static final String ADMIN = "admin";
    private static final Pattern DNS_NAME =
            Pattern.compile(
                    "(?i)(?=.{1,253}$)([a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?\\.)*(?![0-9]+$)[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?");

    private final Streams streams;

    public SecurityCommand(Streams streams) {
        this.streams = streams;
    }

    /** Options that all these commands have. */
    static final class Common {
        @Spec(Spec.Target.MIXEE)
        private CommandSpec spec;

        @Mixin private OutputOption output;

        @Option(
                names = "--valid-for",
                paramLabel = "AGE",
                defaultValue = "730d",
                converter = QuantityConverters.Age.class,
                description =
                        "Let the certificates expire after this time. The CA lasts ten years. Default: ${DEFAULT-VALUE}.")
        private Duration validity;

        Duration validity() {
            require(
                    validity.toMinutes() >= 1
                            && validity.compareTo(CertificateAuthority.VALIDITY) <= 0,
                    "--valid-for must be from 1m to 3650d");
            return validity;
        }

        void require(boolean holds, String otherwise) {
            if (!holds) {
                throw new ParameterException(spec.commandLine(), otherwise);
            }
        }

        /** Returns hosts in the form in which a certificate gives them back. */
        List<String> hosts(String option, List<String> given, boolean allowsWildcards) {
            List<String> hosts =
                    given.stream().map(String::strip).map(SecurityCommand::canonical).toList();
            for (String host : hosts) {
                String name = allowsWildcards && host.startsWith("*.") ? host.substring(2) : host;
                require(
                        InetAddresses.isInetAddress(host)
                                ? !InetAddresses.forString(host).isAnyLocalAddress()
                                : DNS_NAME.matcher(name).matches(),
                        "%s has '%s', but takes DNS names and IP addresses that clients connect to, without ports"
                                .formatted(option, host));
            }
            require(
                    hosts.stream().distinct().count() == hosts.size(),
                    option + " has a host twice");
            return hosts;
        }
    }

    /** Folder of an earlier {@code init}, as an option. */
    static final class Folder {
        @Option(
                names = "--dir",
                paramLabel = "DIR",
                defaultValue = "secrets",
                description =
                        "Use the CA in this folder, which 'security init' has written. Default: ${DEFAULT-VALUE}.")
        private Path path;
    }

    /** Options of {@code init}. */
    static final class Cluster {
        @Option(
                names = "--hosts",
                paramLabel = "HOST",
                split = ",",
                required = true,
                description =
                        "Plan one node on each of these machines, by DNS name or IP address. The first three are the controllers.")
        private List<String> hosts;

        @Option(
                names = "--aliases",
                paramLabel = "HOST",
                split = ",",
                description =
                        "Let clients also connect through these names, such as that of a load balancer.")
        private List<String> aliases = List.of();

        @Option(
                names = "--out",
                paramLabel = "DIR",
                defaultValue = "secrets",
                description = "Write the files to this folder. Default: ${DEFAULT-VALUE}.")
        private Path out;
    }

    private static String canonical(String host) {
        return InetAddresses.isInetAddress(host)
                ? InetAddresses.toAddrString(InetAddresses.forString(host))
                : host.toLowerCase(Locale.ROOT);
    }

    @Command(
            name = "init",
            description =
                    "Create a CA, certificates and configuration files for a secured cluster. It overwrites nothing.")
    void init(@Mixin Cluster cluster, @Mixin Common common) throws IOException {
        List<String> hosts = common.hosts("--hosts", cluster.hosts, false);
        common.require(!hosts.isEmpty(), "--hosts needs at least one machine");
        List<String> names =
                Stream.of(
                                hosts,
                                common.hosts("--aliases", cluster.aliases, true),
                                CertificateAuthority.LOOPBACK)
                        .flatMap(List::stream)
                        .distinct()
                        .toList();
        Duration validity = common.validity();
        SecretFolder folder = new SecretFolder(cluster.out);
        List<Path> files =
                Stream.of(
                                "ca.pem",
                                "ca.key",
                                "node.pem",
                                "node.key",
                                "node.yaml",
                                "admin.pem",
                                "admin.key",
                                "client.yaml")
                        .map(cluster.out::resolve)
                        .toList();
        folder.requireAbsent(
                files,
                "Choose another --out, or use 'taffrail security renew' to renew certificates or add a host");
        Files.createDirectories(cluster.out);
        CertificateAuthority authority = CertificateAuthority.create("Taffrail CA");
        folder.write("ca", authority.certificate(), authority.key());
        X509Certificate node = create(folder, authority, NODE, names, validity);
        create(folder, authority, ADMIN, List.of(), validity);
        ClusterFiles texts = new ClusterFiles(hosts);
        folder.write(cluster.out.resolve("node.yaml"), texts.node());
        folder.write(cluster.out.resolve("client.yaml"), texts.client());

        List<String> lines = new ArrayList<>();
        lines.add(
                "wrote these files to %s. The certificates expire on %s:"
                        .formatted(cluster.out, expiry(node)));
        lines.add("  node.yaml, node.pem, node.key, ca.pem       copy them to each node");
        lines.add("  client.yaml, admin.pem, admin.key, ca.pem   for the administrator");
        lines.add("  ca.pem                                      for every client");
        lines.add(
                "  ca.key                                      keep it secret, and off the nodes");
        lines.add("start the nodes:");
        for (int id = 0; id < hosts.size(); id++) {
            lines.add(
                    "  taffrail server --config %s%s   # on %s"
                            .formatted(
                                    word(cluster.out.resolve("node.yaml")),
                                    texts.optionsOf(id),
                                    hosts.get(id)));
        }
        lines.add("connect as the administrator:");
        lines.add(
                "  export TAFFRAIL_CLIENT_CONFIG="
                        + word(cluster.out.toAbsolutePath().normalize().resolve("client.yaml")));
        report(common, files, node, lines);
    }

    private static X509Certificate create(
            SecretFolder folder,
            CertificateAuthority authority,
            String name,
            List<String> hosts,
            Duration validity)
            throws IOException {
        KeyPair keys = CertificateAuthority.newKeys();
        X509Certificate certificate = authority.issue(name, keys.getPublic(), hosts, validity);
        folder.write(name, certificate, keys.getPrivate(), StandardCopyOption.ATOMIC_MOVE);
        return certificate;
    }

    @Command(
            name = "renew",
            description =
                    "Renew all certificates in the folder, and add hosts to that of the nodes. The keys stay, and no node needs a restart.")
    void renew(
            @Mixin Folder given,
            @Option(
                            names = "--add-hosts",
                            paramLabel = "HOST",
                            split = ",",
                            description =
                                    "Add these DNS names or IP addresses of new nodes or load balancers.")
                    List<String> added,
            @Mixin Common common)
            throws IOException {
        List<String> more = common.hosts("--add-hosts", added == null ? List.of() : added, true);
        Duration validity = common.validity();
        SecretFolder folder = new SecretFolder(given.path);
        CertificateAuthority authority = folder.authority();
        Map<String, X509Certificate> issued = folder.certificates();
        for (String name : List.copyOf(issued.keySet())) {
            if (!authority.hasIssued(issued.get(name))) {
                issued.remove(name);
                streams.err()
                        .warn(
                                "%s is from another CA, so it is not renewed. To replace it, run 'taffrail security issue %s --replace'"
                                        .formatted(folder.certificate(name), name));
            }
        }
        if (!issued.containsKey(NODE)) {
            throw new CommandFailedException(
                    "%s is missing, or not from the CA in %s"
                            .formatted(folder.certificate(NODE), folder.certificate("ca")));
        }
        for (var each : issued.entrySet()) {
            X509Certificate former = each.getValue();
            List<String> hosts =
                    Stream.concat(
                                    hostsOf(former),
                                    each.getKey().equals(NODE) ? more.stream() : Stream.of())
                            .distinct()
                            .toList();
            each.setValue(authority.renew(former, hosts, validity));
            folder.write(each.getKey(), each.getValue(), StandardCopyOption.ATOMIC_MOVE);
        }
        X509Certificate node = issued.get(NODE);
        if (node.getNotAfter()
                .toInstant()
                .equals(authority.certificate().getNotAfter().toInstant())) {
            streams.err()
                    .warn(
                            "the CA expires on "
                                    + expiry(node)
                                    + ", so no certificate lasts longer: see "
                                    + REPLACE_THE_CA);
        }
        report(
                common,
                issued.keySet().stream().map(folder::certificate).toList(),
                node,
                List.of(
                        "renewed until %s: %s"
                                .formatted(
                                        expiry(node),
                                        issued.keySet().stream()
                                                .map(name -> name + ".pem")
                                                .collect(Collectors.joining(", "))),
                        "node.pem is for: " + hostsOf(node).collect(Collectors.joining(", ")),
                        "copy node.pem to each node, which uses it within a second. Give the others to their clients"));
    }

    @Command(
            name = "issue",
            description =
                    "Create a key and a certificate for a client, whose principal is cert:CLIENT. Without --replace, it overwrites nothing.")
    void issue(
            @Parameters(
                            paramLabel = "CLIENT",
                            description = "Name of the client, and of its two files.")
                    String name,
            @Option(
                            names = "--replace",
                            description =
                                    "Replace a key that exists or is lost, also that of admin or node. The former key stays valid.")
                    boolean replace,
            @Mixin Folder given,
            @Mixin Common common)
            throws IOException {
        common.require(
                name.matches("[A-Za-z0-9][A-Za-z0-9._@-]{0,63}"),
                "CLIENT has 1 to 64 letters, digits and any of . _ @ -, and begins with a letter or digit");
        // Some file systems ignore the case, so CA.key could overwrite ca.key.
        String file = replace ? name.toLowerCase(Locale.ROOT) : name;
        common.require(
                !file.equals("ca"),
                "a new key of the CA needs new certificates for all: see " + REPLACE_THE_CA);
        common.require(
                !List.of(NODE, ADMIN).contains(file) || (replace && name.equals(file)),
                "%s is one of the cluster's own certificates. To give it a new key, run 'taffrail security issue %1$s --replace'"
                        .formatted(file));
        Duration validity = common.validity();
        SecretFolder folder = new SecretFolder(given.path);
        CertificateAuthority authority = folder.authority();
        List<Path> files = List.of(folder.certificate(name), folder.key(name));
        if (!replace) {
            folder.requireAbsent(
                    files, "Add --replace for a new key, or use 'taffrail security renew'");
        }
        List<String> hosts = name.equals(NODE) ? hostsOfNodes(folder) : List.of();
        X509Certificate certificate = create(folder, authority, name, hosts, validity);
        List<String> lines = new ArrayList<>();
        lines.add(
                "wrote %s and %s, which expire on %s"
                        .formatted(files.get(0), files.get(1), expiry(certificate)));
        if (replace) {
            lines.add(
                    name.equals(NODE)
                            ? "copy both to each node, which uses them within a second"
                            : "give both to the client, which keeps its permissions");
            lines.add("the former key stays valid. If it has leaked, see " + REPLACE_THE_CA);
        } else {
            lines.add(
                    "give both and ca.pem to the client, and add its rules with 'taffrail acl add cert:%s'"
                            .formatted(name));
        }
        report(common, files, certificate, lines);
    }

    private static List<String> hostsOfNodes(SecretFolder folder) throws IOException {
        Path file = folder.certificate(NODE);
        if (!Files.exists(file)) {
            throw new CommandFailedException(
                    file + " does not exist, but only it names the hosts: copy it from a node");
        }
        return hostsOf(SecretFile.certificates(Pem.read(file)).get(0)).toList();
    }

    private static Stream<String> hostsOf(X509Certificate certificate) throws IOException {
        try {
            return Stream.ofNullable(certificate.getSubjectAlternativeNames())
                    .flatMap(Collection::stream)
                    .map(name -> canonical(name.get(1).toString()));
        } catch (CertificateParsingException e) {
            throw new IOException(certificate.getSubjectX500Principal() + " has damaged names", e);
        }
    }

    private static LocalDate expiry(X509Certificate certificate) {
        return LocalDate.ofInstant(certificate.getNotAfter().toInstant(), ZoneOffset.UTC);
    }

    /** Quotes a path for the shell if it needs that. */
    private static String word(Path path) {
        String text = path.toString();
        return text.matches("[\\w./@+-]+") ? text : "'" + text.replace("'", "'\\''") + "'";
    }

    private void report(
            Common common, List<Path> files, X509Certificate certificate, List<String> lines)
            throws IOException {
        if (!common.output.json()) {
            for (String line : lines) {
                streams.out().write((PlainText.line(line) + "\n").getBytes(UTF_8));
            }
            return;
        }
        JsonLines.print(
                streams.out(),
                json -> {
                    json.writeStringField(
                            "expireTime", certificate.getNotAfter().toInstant().toString());
                    json.writeFieldName("files");
                    json.writeArray(
                            files.stream().map(Path::toString).toArray(String[]::new),
                            0,
                            files.size());
                });
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.taffrail.testsupport;

import io.taffrail.logstore.files.NioFileSystem;
import io.taffrail.tier.store.AccessKey;
import io.taffrail.tier.store.ObjectContent;
import io.taffrail.tier.store.ObjectStore;
import io.taffrail.tier.store.StoreSettings;
import java.io.File;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * SeaweedFS as a child process: a real server of S3's protocol, on loopback ports that stay the
 * same after a restart. It has the bucket {@value #BUCKET}. For one thread at a time.
 */
public final class Seaweed implements AutoCloseable {
    public static final String BUCKET = "logs";
    public static final String REGION = "us-east-1";

    /** Key that may read, list, write and delete. */
    public static final AccessKey WRITER = new AccessKey("writer", "secret-of-the-writer");

    /** Key that may only read and list. */
    public static final AccessKey READER = new AccessKey("reader", "secret-of-the-reader");

    private static final Duration READY_WITHIN = Duration.ofSeconds(90);
    private static final List<String> SERVERS = List.of("master", "volume", "filer", "s3");

    private final Path program;
    private final Path folder;

    /** Ports by the name of their option. */
    private final Map<String, Integer> ports = new LinkedHashMap<>();

    private final Thread killAtExit = new Thread(this::stop);
    private volatile Process process;

    private Seaweed(Path program, Path folder) {
        this.program = program;
        this.folder = folder.toAbsolutePath();
        for (String server : SERVERS) {
            ports.put(server + ".port", FreePorts.next().port());
            ports.put(server + ".port.grpc", FreePorts.next().port());
        }
    }

    /**
     * Starts a server and waits until it stores objects, which takes 20 s. Ends the test as {@link
     * Prerequisites} says if {@code weed} is not on the PATH.
     *
     * @param folder receives the data and {@code weed.log}; created if it is missing
     */
    public static Seaweed start(Path folder) throws IOException {
        Seaweed seaweed = new Seaweed(findProgram(), folder);
        Runtime.getRuntime().addShutdownHook(seaweed.killAtExit);
        try {
            seaweed.restart();
            return seaweed;
        } catch (IOException | RuntimeException e) {
            seaweed.close();
            throw e;
        }
    }

    private static Path findProgram() {
        return Pattern.compile(File.pathSeparator)
                .splitAsStream(System.getenv().getOrDefault("PATH", ""))
                .map(entry -> Path.of(entry, "weed").toAbsolutePath())
                .filter(Files::isExecutable)
                .findFirst()
                .orElseThrow(() ->
                        Prerequisites.missing(
                                "weed (SeaweedFS) is not on the PATH; `.ci/run tier` installs it"));
    }

    public URI endpoint() {
        return URI.create("http://127.0.0.1:" + ports.get("s3.port"));
    }

    /** Returns the settings of a node that uses the whole bucket, each as {@code key=value}. */
    public List<String> settings() {
        return settings(endpoint(), "");
    }

    /**
     * Returns the settings of a node, each as {@code key=value}.
     *
     * @param endpoint {@link #endpoint}, or that of a {@link StoreRelay}
     * @param prefix folder in the bucket; may be empty
     */
    public static List<String> settings(URI endpoint, String prefix) {
        return List.of(
                "tier.store=" + location(prefix),
                "tier.s3.endpoint=" + endpoint,
                "tier.s3.region=" + REGION);
    }

    /** Returns the same as {@link #settings(URI, String)}, for a store in this process. */
    public static StoreSettings storeSettings(URI endpoint, String prefix) {
        return new StoreSettings(
                location(prefix), Optional.of(endpoint), Optional.of(REGION), Optional.empty());
    }

    private static String location(String prefix) {
        return "s3://" + BUCKET + (prefix.isEmpty() ? "" : "/" + prefix);
    }

    /** Returns the variables of a process that uses the key {@link #WRITER}. */
    public Map<String, String> environment() {
        return environment(WRITER);
    }

    /** Returns the variables of a process that uses this key, and looks for no other. */
    public Map<String, String> environment(AccessKey key) {
        return Map.of(
                "AWS_ACCESS_KEY_ID",
                key.id(),
                "AWS_SECRET_ACCESS_KEY",
                key.secret(),
                "AWS_REGION",
                REGION,
                "AWS_EC2_METADATA_DISABLED",
                "true");
    }

    /** Opens a folder of the bucket, or all of it, with the key {@link #WRITER}. */
    public ObjectStore open(String prefix) {
        return storeSettings(endpoint(), prefix).open(new NioFileSystem(), WRITER);
    }

    /** Creates a bucket unless it exists. A bucket is a folder of the filer. */
    public void createBucket(String name) throws IOException {
        URI bucket =
                URI.create(
                        "http://127.0.0.1:" + ports.get("filer.port") + "/buckets/" + name + "/");
        HttpURLConnection request = (HttpURLConnection) bucket.toURL().openConnection();
        try {
            request.setRequestMethod("POST");
            request.setReadTimeout(5_000);
            int status = request.getResponseCode();
            if (status != HttpURLConnection.HTTP_CREATED
                    && status != HttpURLConnection.HTTP_CONFLICT) {
                throw new IOException("POST " + bucket + " has the status " + status);
            }
        } finally {
            request.disconnect();
        }
    }

    /** Stops the server if it runs, starts it with the same data, and waits until it works. */
    public void restart() throws IOException {
        stop();
        Files.createDirectories(folder.resolve("data"));
        Files.writeString(
                folder.resolve("s3.json"),
                "{\"identities\": [%s, %s]}"
                        .formatted(
                                identity(WRITER, "\"Read\", \"List\", \"Write\""),
                                identity(READER, "\"Read\", \"List\"")));
        ProcessBuilder builder =
                new ProcessBuilder(command())
                        .directory(folder.toFile())
                        .redirectErrorStream(true)
                        .redirectOutput(ProcessBuilder.Redirect.appendTo(log().toFile()));
        // The server would take the developer's keys for those of an administrator.
        builder.environment().keySet().removeIf(name -> name.startsWith("AWS_"));
        builder.environment().put("AWS_EC2_METADATA_DISABLED", "true");
        process = builder.start();
        awaitReady();
    }

    private static String identity(AccessKey key, String actions) {
        return """
        {"name": "%s", "credentials": [{"accessKey": "%s", "secretKey": "%s"}], "actions": [%s]}\
        """
                .formatted(key.id(), key.id(), key.secret(), actions);
    }

    private List<String> command() {
        List<String> command =
                new ArrayList<>(
                        List.of(
                                program.toString(),
                                "-logtostderr",
                                "server",
                                "-dir=data",
                                "-ip=127.0.0.1",
                                "-ip.bind=127.0.0.1",
                                "-master.telemetry=false",
                                "-master.volumeSizeLimitMB=1024",
                                "-volume.max=200",
                                "-volume.minFreeSpace=100MiB",
                                "-s3",
                                "-s3.config=s3.json",
                                "-s3.port.iceberg=0"));
        ports.forEach((option, port) -> command.add("-" + option + "=" + port));
        return command;
    }

    private void awaitReady() throws IOException {
        long deadline = System.nanoTime() + READY_WITHIN.toNanos();
        try (ObjectStore store = open("")) {
            while (true) {
                try {
                    createBucket(BUCKET);
                    store.put(
                            "ready",
                            ObjectContent.of(new byte[1 << 20])); // large enough for a volume
                    // Once it has a volume, a new master holds up writes for 15 s.
                    store.put("ready", ObjectContent.of(new byte[1 << 20]));
                    store.delete("ready");
                    return;
                } catch (IOException e) {
                    if (!process.isAlive() || System.nanoTime() - deadline > 0) {
                        throw EnvironmentFailure.ofStart(
                                "SeaweedFS (" + e + ")",
                                process.isAlive(),
                                Files.readString(log()));
                    }
                }
                Thread.sleep(100);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted while SeaweedFS was starting");
        }
    }

    private Path log() {
        return folder.resolve("weed.log");
    }

    /** Freezes the server, so that requests hang until {@link #resume}. */
    public void pause() throws IOException {
        signal("STOP");
    }

    public void resume() throws IOException {
        signal("CONT");
    }

    private void signal(String name) throws IOException {
        Process kill =
                new ProcessBuilder("sh", "-c", "kill -" + name + " " + process.pid()).start();
        if (kill.onExit().join().exitValue() != 0) {
            throw new IOException("cannot send SIG" + name + " to SeaweedFS");
        }
    }

    /** Kills the server, so that connections are refused until {@link #restart}. */
    public void stop() {
        if (process != null) {
            process.destroyForcibly().onExit().join();
            deleteSockets();
        }
    }

    /**
     * Deletes the Unix sockets that a killed server leaves. Not all have an option for their path.
     */
    private void deleteSockets() {
        ports.forEach((option, port) -> {
            String name = option.replace(".port", "").replace('.', '-');
            try {
                Files.deleteIfExists(Path.of("/tmp", "seaweedfs-" + name + "-" + port + ".sock"));
            } catch (IOException e) {
                // The socket belongs to another user.
            }
        });
    }

    @Override
    public void close() {
        stop();
        Runtime.getRuntime().removeShutdownHook(killAtExit);
    }
}

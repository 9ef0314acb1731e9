// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.testing;

import io.taffrail.client.TaffrailClient;
import io.taffrail.client.admin.NewTopic;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * JUnit 5 extension that runs a real node on free ports, and deletes its data afterwards.
 *
 * <pre>
 * &#64;RegisterExtension static final TaffrailNode NODE = new TaffrailNode();
 * </pre>
 *
 * <p>In a static field, the tests of a class share the node. Otherwise each test gets its own. The
 * variable {@code TAFFRAIL} names the folder of a distribution or clone, or the program itself.
 * Without it, {@code taffrail} must be on the PATH.
 */
public final class TaffrailNode
        implements BeforeAllCallback, BeforeEachCallback, AfterEachCallback, AfterAllCallback {
    private final Optional<Path> installation;
    private final Map<String, String> settings;
    private NodeProgram running; // null outside the tests
    private String startedFor; // id of the class or test

    public TaffrailNode() {
        this(Map.of());
    }

    /** Creates a node with settings from {@code docs/reference/configuration.md}. */
    public TaffrailNode(Map<String, String> settings) {
        this(
                Optional.ofNullable(System.getenv("TAFFRAIL"))
                        .filter(text -> !text.isBlank())
                        .map(Path::of),
                settings);
    }

    /** Creates a node from this folder or program, in place of {@code TAFFRAIL}. */
    public TaffrailNode(Path installation, Map<String, String> settings) {
        this(Optional.of(installation), settings);
    }

    private TaffrailNode(Optional<Path> installation, Map<String, String> settings) {
        this.installation = installation;
        this.settings = Map.copyOf(settings);
    }

    /** Returns the address for clients, {@code host:port}. */
    public String bootstrap() {
        return address("bootstrap");
    }

    /** Returns the address of metrics and health, {@code host:port}. */
    public String http() {
        return address("http");
    }

    /** Creates a topic that no other test has. Its name also serves for a group or a queue. */
    public String newTopic(int partitions) {
        NewTopic topic = NewTopic.named("test-" + UUID.randomUUID()).withPartitionCount(partitions);
        try (TaffrailClient client = TaffrailClient.connect(bootstrap())) {
            TaffrailClient.await(client.admin().createTopic(topic));
        }
        return topic.topic();
    }

    private synchronized String address(String name) {
        if (running == null) {
            throw new IllegalStateException(
                    "the node does not run: give its field @RegisterExtension, and use it in a test");
        }
        return running.address(name);
    }

    @Override
    public void beforeAll(ExtensionContext context) throws IOException, InterruptedException {
        beforeEach(context);
    }

    @Override
    public synchronized void beforeEach(ExtensionContext context)
            throws IOException, InterruptedException {
        if (running == null) {
            running = NodeProgram.start(installation, settings);
            startedFor = context.getUniqueId();
        }
    }

    @Override
    public synchronized void afterEach(ExtensionContext context)
            throws IOException, InterruptedException {
        if (running != null && context.getUniqueId().equals(startedFor)) {
            NodeProgram ending = running;
            running = null;
            ending.stop();
        }
    }

    @Override
    public void afterAll(ExtensionContext context) throws IOException, InterruptedException {
        afterEach(context);
    }
}

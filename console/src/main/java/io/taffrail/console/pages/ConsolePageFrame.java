// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.pages;

import com.google.common.base.Ascii;
import com.google.common.base.Suppliers;
import io.taffrail.console.values.TopicTypes;
import io.taffrail.model.access.Operation;
import io.taffrail.model.access.Permission;
import io.taffrail.model.access.PrincipalRights;
import io.taffrail.model.access.ResourceKind;
import java.time.Instant;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Gives the templates what every page of the web console needs: the navigation, the user and their
 * rights, the cluster's name, and whether the figures are out of date. For the thread of one
 * request.
 */
public final class ConsolePageFrame {
    private final String path;
    private final String user;
    private final String base;
    private final ConsolePageSettings setup;
    private final Supplier<Optional<String>> clusterId;
    private Optional<Instant> oldSince = Optional.empty();
    private String outage = "";
    private Supplier<PrincipalRights> rights = () -> PrincipalRights.ALL;

    /**
     * Takes a source of the id, because the first page of a session learns it only with its
     * figures.
     */
    ConsolePageFrame(
            String base,
            String path,
            String user,
            ConsolePageSettings setup,
            Supplier<Optional<String>> clusterId) {
        this.base = base;
        this.path = path;
        this.user = user;
        this.setup = setup;
        this.clusterId = clusterId;
    }

    void markOld(Instant time, String why) {
        if (oldSince.map(time::isBefore).orElse(true)) {
            oldSince = Optional.of(time);
            outage = why;
        }
    }

    public String path() {
        return path;
    }

    /** Returns the path of the entry in the navigation that this page belongs to. */
    public String section() {
        if (path.startsWith("/topic") || path.startsWith("/record")) {
            return "/topics";
        }
        if (path.startsWith("/queue")) {
            return "/queues";
        }
        return path.startsWith("/group") ? "/groups" : path.equals("/broker") ? "/" : path;
    }

    /** Returns the principal that has signed in, or an empty text. */
    public String user() {
        return user;
    }

    public boolean readOnly() {
        return setup.readOnly();
    }

    void limitTo(Supplier<PrincipalRights> visitor) {
        rights = Suppliers.memoize(visitor::get);
    }

    /** Returns whether a page should offer a change. The brokers check it again. */
    public boolean mayOnTopic(Operation operation, String topic) {
        return !readOnly() && rights.get().allows(Permission.onTopic(operation, topic));
    }

    /** Does the same for a group or queue. */
    public boolean mayOnGroup(Operation operation, String group) {
        return !readOnly() && rights.get().allows(Permission.onGroup(operation, group));
    }

    public boolean mayCreateTopics() {
        return !readOnly() && rights.get().allowsSome(Operation.CREATE, ResourceKind.TOPIC);
    }

    public boolean mayCreateQueues() {
        return !readOnly() && rights.get().allowsSome(Operation.ALTER, ResourceKind.GROUP);
    }

    public String base() {
        return base;
    }

    public TopicTypes types() {
        return setup.types();
    }

    /** Returns the id of the cluster, or an empty text if no broker has answered yet. */
    public String clusterId() {
        return clusterId.get().orElse("");
    }

    /** Returns the name of the cluster, with the start of its id. */
    public String cluster() {
        return ConsoleFormat.name(setup.clusterName())
                + clusterId.get().map(id -> " (" + Ascii.truncate(id, 8, "") + ")").orElse("");
    }

    /** Returns the time of the oldest figures, if the cluster has failed to renew some. */
    public Optional<Instant> oldSince() {
        return oldSince;
    }

    /** Returns the failure behind {@link #oldSince}, or an empty text. */
    public String outage() {
        return outage;
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller;

import io.taffrail.model.cluster.FeatureLevel;
import io.taffrail.model.cluster.MetadataImage;
import java.io.IOException;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;

/** Data directory of a controller, in memory. Thread-safe. */
public final class TestHome implements ControllerHost {
    private final Queue<Long> roomAsked = new ConcurrentLinkedQueue<>();
    private final AtomicInteger format = new AtomicInteger(FeatureLevel.MIN);
    private volatile String clusterId = "";
    private volatile boolean failing;
    private volatile Optional<String> obstacle = Optional.empty();

    @Override
    public void belongTo(String id) {
        clusterId = id;
    }

    @Override
    public void reached(int featureLevel) {
        format.accumulateAndGet(featureLevel, Math::max);
    }

    @Override
    public Optional<String> obstacleToMigration(MetadataImage image) {
        return obstacle;
    }

    public void findOlderNodes(String text) {
        obstacle = Optional.of(text);
    }

    @Override
    public int format() {
        return format.get();
    }

    @Override
    public void raiseFormat(int version) throws IOException {
        if (failing) {
            throw new IOException("the disk fails");
        }
        reached(version);
    }

    @Override
    public void makeRoom(long bytes) {
        roomAsked.add(bytes);
    }

    public String clusterId() {
        return clusterId;
    }

    public Queue<Long> roomAsked() {
        return roomAsked;
    }

    /** Sets whether {@link #raiseFormat} fails. */
    public void fail(boolean fails) {
        failing = fails;
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation;

import com.google.common.util.concurrent.ListenableFuture;
import io.taffrail.api.v1.AdminServiceGrpc;
import io.taffrail.api.v1.AdminServiceGrpc.AdminServiceFutureStub;
import io.taffrail.model.LogFailure;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Sends administrative requests as operators do, through any broker. That broker may be down or cut
 * off.
 */
public final class SimAdmin {

    private final SimWorld world;
    private final SimDoor door;

    SimAdmin(SimWorld world, SimDoor door) {
        this.world = world;
        this.door = door;
    }

    /** Sends a request once. A request that failed may have been carried out all the same. */
    public <R> void ask(
            String what,
            Function<AdminServiceFutureStub, ListenableFuture<R>> call,
            Consumer<R> answered,
            Consumer<Optional<LogFailure>> failed) {
        world.note("asked for: " + what);
        door.<R>call(
                channel -> call.apply(AdminServiceGrpc.newFutureStub(channel)),
                answer -> {
                    world.note("done: " + what);
                    answered.accept(answer);
                },
                failure -> {
                    world.note("not answered: " + what + ": " + failure);
                    failed.accept(failure);
                });
    }

    /** Sends a request once and ignores failures. */
    public <R> void ask(
            String what,
            Function<AdminServiceFutureStub, ListenableFuture<R>> call,
            Consumer<R> answered) {
        ask(what, call, answered, failure -> {});
    }
}

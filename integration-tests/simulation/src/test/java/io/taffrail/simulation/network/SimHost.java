// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.network;

import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.taffrail.model.HostPort;
import io.taffrail.testsupport.SimulatedExecutor;
import io.taffrail.testsupport.SimulatedProcess;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Machine on the network, and the process that currently runs on it, if any. */
public final class SimHost {
    private final int id;
    private final HostPort address;
    private final Map<String, ServerMethodDefinition<?, ?>> methods = new HashMap<>();
    private Optional<Endpoint> listening = Optional.empty();
    private boolean powered = true;

    /** Process at one end of a connection. Its calls run on {@code executor}. */
    record Endpoint(SimHost host, SimulatedProcess process, SimulatedExecutor executor) {}

    SimHost(int id, HostPort address) {
        this.id = id;
        this.address = address;
    }

    public int id() {
        return id;
    }

    /** Returns the address at which the machine's process listens. */
    public HostPort address() {
        return address;
    }

    /** Makes {@code process} serve these services instead of all earlier ones. */
    public void listen(SimulatedProcess process, List<ServerServiceDefinition> services) {
        methods.clear();
        for (ServerServiceDefinition service : services) {
            for (ServerMethodDefinition<?, ?> method : service.getMethods()) {
                methods.put(method.getMethodDescriptor().getFullMethodName(), method);
            }
        }
        listening = Optional.of(new Endpoint(this, process, process.executor("grpc-server")));
        powered = true;
    }

    /** Turns the machine off. It then answers nothing and refuses nothing. */
    public void powerOff() {
        powered = false;
    }

    /** Turns the machine on, with or without a process. */
    public void powerOn() {
        powered = true;
    }

    boolean isPowered() {
        return powered;
    }

    /** Returns the process that accepts new connections. */
    Optional<Endpoint> listening() {
        return listening.filter(endpoint -> powered && !endpoint.process().hasEnded());
    }

    Optional<ServerMethodDefinition<?, ?>> method(String fullName) {
        return Optional.ofNullable(methods.get(fullName));
    }

    @Override
    public String toString() {
        return "host " + id;
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node.config;

import io.taffrail.model.HostPort;

/**
 * Address of a controller, as configured on every node: {@code id@host:raftPort:apiPort}.
 *
 * @param id its node id
 * @param host a name or an address, an IPv6 address without brackets
 */
public record ControllerAddress(int id, String host, int raftPort, int apiPort) {
    /** Reads the text form, with an IPv6 address in brackets. */
    static ControllerAddress parse(String text) {
        int at = text.indexOf('@');
        int lastColon = text.lastIndexOf(':');
        if (at < 1 || lastColon < at || !text.substring(0, at).matches("[0-9]{1,9}")) {
            throw new IllegalArgumentException("'" + text + "' is not id@host:raftPort:apiPort");
        }
        HostPort raft = HostPort.parseGiven(text.substring(at + 1, lastColon));
        HostPort api = HostPort.parseGiven("[" + raft.host() + "]" + text.substring(lastColon));
        if (raft.port() == 0 || api.port() == 0) {
            throw new IllegalArgumentException(
                    "'"
                            + text
                            + "' has port 0: expected the ports on which the controller listens");
        }
        return new ControllerAddress(
                Integer.parseInt(text.substring(0, at)), raft.host(), raft.port(), api.port());
    }

    /** Returns the address for Raft. */
    public HostPort raft() {
        return new HostPort(host, raftPort);
    }

    /** Returns the address of the API. */
    public HostPort api() {
        return new HostPort(host, apiPort);
    }

    @Override
    public String toString() {
        return id + "@" + raft() + ":" + apiPort;
    }
}

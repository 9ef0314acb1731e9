// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller;

import io.taffrail.controller.membership.PeerConnections;
import io.taffrail.model.Clock;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Parts of a node that its controller uses.
 *
 * @param clock clock for liveness and for the time in commands
 * @param connections connections to the other controllers while a group is formed or changed
 * @param home storage for the cluster's id and feature level
 * @param onDeath called at most once, on any thread, if the controller cannot continue. The process
 *     should then end, because a node without its controller looks alive but is not. Never called
 *     after the controller is closed
 * @param tls TLS between the controllers; empty for none
 */
public record ControllerEnvironment(
        Clock clock,
        PeerConnections connections,
        ControllerHost home,
        Consumer<String> onDeath,
        Optional<RaftTls> tls) {}

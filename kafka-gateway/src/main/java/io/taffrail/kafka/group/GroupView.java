// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.group;

import java.util.List;

/** State of a group at one moment. */
public record GroupView(
        ClassicGroup.State state,
        int generation,
        String leaderId,
        String protocolType,
        String protocol,
        List<MemberView> members) {}

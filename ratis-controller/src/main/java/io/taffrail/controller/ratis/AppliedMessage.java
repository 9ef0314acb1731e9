// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.ratis;

import io.taffrail.controller.quorum.AppliedCommand;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/**
 * Decision that the state machine passes to the caller in the same process. It is never sent over
 * the network, so it has no bytes.
 */
record AppliedMessage(AppliedCommand applied) implements Message {
    @Override
    public ByteString getContent() {
        return ByteString.EMPTY;
    }
}

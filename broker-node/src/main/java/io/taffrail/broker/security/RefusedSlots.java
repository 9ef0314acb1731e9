// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.security;

import com.google.protobuf.MessageLite;
import com.google.rpc.Status;
import io.taffrail.api.v1.FetchRequest;
import io.taffrail.api.v1.FetchResponse;
import io.taffrail.api.v1.ProduceRequest;
import io.taffrail.api.v1.ProduceResponse;
import io.taffrail.broker.stream.StreamResponse;
import java.util.HashSet;
import java.util.Set;

/**
 * Slots of a Produce or Fetch stream that lack a permission. They are closed alone, so that the
 * client's other topics continue.
 */
final class RefusedSlots {
    private static final int MAX_SLOTS = 1_000;

    private final Set<Integer> refused = new HashSet<>();

    /** Returns the slot of a request, or 0 if it has the whole call for itself. */
    static int slotOf(MessageLite request) {
        if (request instanceof ProduceRequest produce) {
            return produce.getSlot();
        }
        return request instanceof FetchRequest fetch ? fetch.getSlot() : 0;
    }

    /** Returns the response that closes the slot of a request. */
    Object refuse(MessageLite request, Status why) {
        int slot = slotOf(request);
        refused.add(slot);
        return request instanceof ProduceRequest
                ? ProduceResponse.newBuilder().setSlot(slot).setClosed(why).build()
                : StreamResponse.of(
                        FetchResponse.newBuilder().setSlot(slot).setClosed(why).build());
    }

    boolean isFull() {
        return refused.size() >= MAX_SLOTS;
    }

    /**
     * Returns whether the client sent a request before it learned of the refusal. A new opening
     * uses the number again.
     */
    boolean drops(int slot, boolean opens) {
        if (opens) {
            refused.remove(slot);
        }
        return refused.contains(slot);
    }
}

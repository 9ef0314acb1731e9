// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.groups;

import io.taffrail.kafka.group.KafkaGroupError;
import io.taffrail.kafka.protocol.convert.KafkaErrors;
import io.taffrail.kafka.protocol.session.KafkaCall;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupRequestData.MemberIdentity;
import org.apache.kafka.common.message.LeaveGroupResponseData;
import org.apache.kafka.common.message.LeaveGroupResponseData.MemberResponse;

/** LeaveGroup: removes the sender, or the static members that an operator names. */
public final class LeaveGroupHandler {
    private static final short FIRST_VERSION_WITH_LISTS = 3;

    private LeaveGroupHandler() {}

    public static CompletableFuture<LeaveGroupResponseData> answer(
            LeaveGroupRequestData request, KafkaCall call) {
        LeaveGroupResponseData response = new LeaveGroupResponseData();
        if (call.version() < FIRST_VERSION_WITH_LISTS) {
            return call.coordinator()
                    .leave(
                            call.caller(),
                            request.groupId(),
                            List.of(call.sender(request.memberId(), null)))
                    .thenApply(
                            verdicts -> response.setErrorCode(KafkaErrors.code(verdicts.get(0))));
        }
        List<MemberIdentity> members = request.members();
        return call.coordinator()
                .leave(
                        call.caller(),
                        request.groupId(),
                        members.stream()
                                .map(member ->
                                        call.sender(member.memberId(), member.groupInstanceId()))
                                .toList())
                .thenApply(verdicts -> response(members, verdicts));
    }

    private static LeaveGroupResponseData response(
            List<MemberIdentity> members, List<KafkaGroupError> verdicts) {
        LeaveGroupResponseData response = new LeaveGroupResponseData();
        for (int i = 0; i < members.size(); i++) {
            short code = KafkaErrors.code(verdicts.get(i));
            switch (verdicts.get(i)) {
                case NONE, UNKNOWN_MEMBER_ID, FENCED_INSTANCE_ID ->
                        response.members()
                                .add(
                                        new MemberResponse()
                                                .setMemberId(members.get(i).memberId())
                                                .setGroupInstanceId(
                                                        members.get(i).groupInstanceId())
                                                .setErrorCode(code));
                default -> response.setErrorCode(code);
            }
        }
        return response;
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol;

import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.DescribeAclsRequestData;
import org.apache.kafka.common.message.DescribeAclsResponseData;
import org.apache.kafka.common.protocol.Errors;

/** DescribeAcls: the answer of a Kafka without an authorizer, with which MirrorMaker continues. */
final class DescribeAclsHandler {

    private DescribeAclsHandler() {}

    static CompletableFuture<DescribeAclsResponseData> answer(
            DescribeAclsRequestData request, Call call) {
        return CompletableFuture.completedFuture(
                new DescribeAclsResponseData()
                        .setErrorCode(Errors.SECURITY_DISABLED.code())
                        .setErrorMessage(
                                "Taffrail's rules are not Kafka's ACLs; see taffrail acl list"));
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.access;

import com.google.common.collect.LinkedHashMultiset;
import com.google.common.collect.Maps;
import com.google.common.collect.Multiset;
import io.taffrail.api.v1.AccessListing;
import io.taffrail.api.v1.UserDescription;
import io.taffrail.kafka.cluster.GatewayAccessCalls;
import io.taffrail.kafka.protocol.session.KafkaAdminOutcome;
import io.taffrail.kafka.protocol.session.KafkaCall;
import io.taffrail.model.access.NamePattern;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData.UserName;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData.CredentialInfo;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData.DescribeUserScramCredentialsResult;
import org.apache.kafka.common.protocol.Errors;

/** DescribeUserScramCredentials: the users with passwords. */
public final class DescribeUsersHandler {
    private DescribeUsersHandler() {}

    public static CompletableFuture<DescribeUserScramCredentialsResponseData> answer(
            DescribeUserScramCredentialsRequestData request, KafkaCall call) {
        DescribeUserScramCredentialsResponseData response =
                new DescribeUserScramCredentialsResponseData();
        List<String> asked =
                request.users() == null
                        ? List.of()
                        : request.users().stream().map(UserName::name).toList();
        return find(call, asked)
                .thenApply(
                        users -> response.setErrorMessage(null).setResults(results(asked, users)))
                .exceptionally(thrown -> {
                    KafkaAdminOutcome outcome = KafkaAdminOutcome.ofFailure(thrown);
                    return response.setErrorCode(outcome.code())
                            .setErrorMessage(outcome.message())
                            .setResults(asked.stream().map(name -> result(name, outcome)).toList());
                });
    }

    /** Returns the users with these names, or all without any. It may have others too. */
    static CompletableFuture<Map<String, UserDescription>> find(
            KafkaCall call, Collection<String> names) {
        String principal = names.size() == 1 ? NamePattern.TOKEN + names.iterator().next() : "";
        return GatewayAccessCalls.describe(
                        call.caller(), AccessListing.ACCESS_LISTING_USERS, principal, "")
                .thenApply(
                        found -> Maps.uniqueIndex(found.getUsersList(), UserDescription::getName));
    }

    private static List<DescribeUserScramCredentialsResult> results(
            List<String> asked, Map<String, UserDescription> users) {
        Multiset<String> names =
                LinkedHashMultiset.create(asked.isEmpty() ? users.keySet() : asked);
        return names.elementSet().stream()
                .map(name -> describe(name, names.count(name), users.get(name)))
                .toList();
    }

    private static DescribeUserScramCredentialsResult describe(
            String name, int mentions, UserDescription user) {
        if (mentions > 1) {
            return result(
                    name,
                    new KafkaAdminOutcome(
                            Errors.DUPLICATE_RESOURCE, "the request names this user twice"));
        }
        if (user == null) {
            return result(
                    name,
                    new KafkaAdminOutcome(Errors.RESOURCE_NOT_FOUND, "there is no such user"));
        }
        // The API numbers the mechanisms as Kafka does.
        return result(name, KafkaAdminOutcome.DONE)
                .setCredentialInfos(
                        user.getMechanismsList().stream()
                                .map(each ->
                                        new CredentialInfo()
                                                .setMechanism((byte) each.getMechanismValue())
                                                .setIterations(each.getIterations()))
                                .toList());
    }

    private static DescribeUserScramCredentialsResult result(
            String name, KafkaAdminOutcome outcome) {
        return new DescribeUserScramCredentialsResult()
                .setUser(name)
                .setErrorCode(outcome.code())
                .setErrorMessage(outcome.message());
    }
}

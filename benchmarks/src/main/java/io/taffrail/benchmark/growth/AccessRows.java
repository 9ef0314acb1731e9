// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark.growth;

import static com.google.common.base.Verify.verify;
import static io.taffrail.api.v1.AdminServiceGrpc.getAlterAccessMethod;
import static io.taffrail.api.v1.AdminServiceGrpc.getDescribeAccessMethod;
import static io.taffrail.benchmark.growth.Row.one;
import static io.taffrail.benchmark.growth.Site.repeat;

import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import io.taffrail.api.v1.DescribeAccessResponse;
import io.taffrail.api.v1.LogServiceGrpc;
import io.taffrail.api.v1.WatchTopicsRequest;
import io.taffrail.client.Credentials;
import java.io.IOException;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialAlteration;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import org.apache.kafka.common.quota.ClientQuotaFilterComponent;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;

/** Rows about access. Each user has a password, a quota, ten ACLs and an open stream. */
final class AccessRows {
    static final List<Series> ALL =
            List.of(
                    new Series(
                            "connected users with 10 ACLs",
                            100,
                            Site::secured,
                            AccessRows::addUsers,
                            one(
                                    "change-acl-api",
                                    (site, _) -> change(site, "added") && change(site, "removed")),
                            one("change-acl-kafka", (site, _) -> changeKafka(site)),
                            one(
                                    "describe-acl-api",
                                    (site, _) ->
                                            describe(site, "RULES resource_name: 't-70'")
                                                            .getKafkaAclsCount()
                                                    == 1),
                            one(
                                    "describe-acl-kafka",
                                    (site, _) ->
                                            site.kafka
                                                            .describeAcls(acl(70).toFilter())
                                                            .values()
                                                            .get()
                                                            .size()
                                                    == 1),
                            one(
                                    "describe-user-api",
                                    (site, _) -> describe(site, "USERS").getUsersCount() == 1),
                            one(
                                    "describe-user-kafka",
                                    (site, _) ->
                                            site.kafka
                                                            .describeUserScramCredentials(
                                                                    List.of("app-7"))
                                                            .all()
                                                            .get()
                                                            .get("app-7")
                                                            .credentialInfos()
                                                            .size()
                                                    == 1),
                            one(
                                    "describe-quota-api",
                                    (site, _) -> describe(site, "QUOTAS").getQuotasCount() == 1),
                            one("describe-quota-kafka", (site, _) -> describeQuotaKafka(site))));

    private static final String PASSWORD = "password-of-the-benchmark";

    private AccessRows() {}

    static AclBinding acl(int number) {
        return new AclBinding(
                new ResourcePattern(ResourceType.TOPIC, "t-" + number, PatternType.LITERAL),
                new AccessControlEntry(
                        "User:app-" + number / 10,
                        "*",
                        AclOperation.READ,
                        AclPermissionType.ALLOW));
    }

    /** Adds ACLs in batches of 1,000. */
    static void addAcls(Site site, int from, int to) throws Exception {
        for (int first = from; first < to; first += 1_000) {
            site.kafka
                    .createAcls(
                            IntStream.range(first, first + 1_000)
                                    .mapToObj(AccessRows::acl)
                                    .toList())
                    .all()
                    .get();
        }
    }

    private static void addUsers(Site site, int from, int to) throws Exception {
        addAcls(site, 10 * from, 10 * to);
        site.call(
                getAlterAccessMethod(),
                "%s",
                repeat(
                        from,
                        to,
                        i ->
                                "quotas {principal {text: 'token:app-"
                                        + i
                                        + "'} bytes_in_per_second: 1000000}"));
        var scram = new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_256, 4096);
        site.kafka
                .alterUserScramCredentials(
                        IntStream.range(from, to)
                                .<UserScramCredentialAlteration>mapToObj(i ->
                                        new UserScramCredentialUpsertion(
                                                "app-" + i, scram, PASSWORD))
                                .toList())
                .all()
                .get();
        var logs =
                LogServiceGrpc.newBlockingStub(
                        site.channel(
                                Credentials.NONE.withCa(
                                        site.security.node().tlsCa().orElseThrow())));
        for (int i = from; i < to; i++) {
            Metadata headers = new Metadata();
            headers.put(
                    Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER),
                    "Bearer app-" + i + ":" + PASSWORD);
            var user = logs.withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers));
            verify(
                    user.watchTopics(
                                    WatchTopicsRequest.newBuilder()
                                            .addTopics("t-" + 10 * i)
                                            .build())
                            .hasNext());
        }
    }

    /** Waits after a change, because a node may review its users once for several changes. */
    private static boolean change(Site site, String how) throws Exception {
        String acl =
                "principal {text: 'token:other'} resource_type: 'TOPIC' resource_name {text: 'other'} operation: 'READ'";
        boolean changed =
                site.call(getAlterAccessMethod(), "%s_kafka_acls {%s}", how, acl).getChanged();
        site.cpu().awaitQuiet();
        return changed;
    }

    private static boolean changeKafka(Site site) throws Exception {
        AclBinding acl = acl(1_000_000);
        site.kafka.createAcls(List.of(acl)).all().get();
        site.cpu().awaitQuiet();
        int deleted = site.kafka.deleteAcls(List.of(acl.toFilter())).all().get().size();
        site.cpu().awaitQuiet();
        return deleted == 1;
    }

    private static DescribeAccessResponse describe(Site site, String part) throws IOException {
        return site.call(
                getDescribeAccessMethod(),
                "separate_kafka_acls: true principal: 'token:app-7' only: ACCESS_LISTING_%s",
                part);
    }

    private static boolean describeQuotaKafka(Site site) throws Exception {
        var filter =
                ClientQuotaFilter.containsOnly(
                        List.of(ClientQuotaFilterComponent.ofEntity("user", "app-7")));
        return site.kafka.describeClientQuotas(filter).entities().get().size() == 1;
    }
}

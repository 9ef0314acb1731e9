// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.admin.topics;

import io.grpc.Context;
import io.taffrail.api.StatusTranslator;
import io.taffrail.api.internal.v1.AdministerRequest;
import io.taffrail.api.v1.AlterTopicConfigRequest;
import io.taffrail.api.v1.AlterTopicConfigResponse;
import io.taffrail.api.v1.CreatePartitionsRequest;
import io.taffrail.api.v1.CreatePartitionsResponse;
import io.taffrail.api.v1.CreateTopicRequest;
import io.taffrail.api.v1.CreateTopicResponse;
import io.taffrail.api.v1.PartitionDescription;
import io.taffrail.api.v1.TopicDescription;
import io.taffrail.broker.admin.requests.CallDeadline;
import io.taffrail.broker.admin.requests.ChangeResult;
import io.taffrail.broker.admin.requests.PartitionDescriptions;
import io.taffrail.broker.admin.requests.SettingUnits;
import io.taffrail.broker.admin.requests.TopicChangeChecks;
import io.taffrail.broker.admin.requests.TopicDescriptions;
import io.taffrail.broker.admin.requests.TopicNames;
import io.taffrail.broker.backups.store.ObjectStoreCheck;
import io.taffrail.broker.security.CallRights;
import io.taffrail.broker.state.metadata.ClusterView;
import io.taffrail.broker.state.metadata.ControllerRequests;
import io.taffrail.model.Futures;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.access.Operation;
import io.taffrail.model.access.Permission;
import io.taffrail.model.access.PrincipalRights;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.TopicEntry;
import io.taffrail.model.cluster.TopicImage;
import io.taffrail.model.config.TopicDefaults;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;

/**
 * Handles the AdminService methods that change topics. Each checks the form of its request, sends
 * it on to the active controller, and returns what the controller changed.
 */
public final class TopicChangeMethods {
    private static final Duration AT_MOST = Duration.ofSeconds(30);

    private final ClusterView view;
    private final ControllerRequests controller;
    private final TopicDescriptions descriptions;
    private final ObjectStoreCheck admission;
    private final KeyReorderingCheck reordering;
    private final int largestBatchBytes;

    /**
     * Creates the methods.
     *
     * @param largestBatchBytes maximum size of a batch that fits into a request; no topic may allow
     *     more
     */
    public TopicChangeMethods(
            ClusterView view,
            ControllerRequests controller,
            TopicDescriptions descriptions,
            ObjectStoreCheck admission,
            KeyReorderingCheck reordering,
            int largestBatchBytes) {
        this.largestBatchBytes = largestBatchBytes;
        this.view = view;
        this.admission = admission;
        this.reordering = reordering;
        this.controller = controller;
        this.descriptions = descriptions;
    }

    public CompletableFuture<CreateTopicResponse> create(CreateTopicRequest given) {
        CreateTopicRequest request =
                given.toBuilder()
                        .putAllConfigs(SettingUnits.converted(given.getConfigsMap()))
                        .build();
        TopicChangeChecks.check(request);
        TopicChangeChecks.checkBatchBytes(request.getConfigsMap(), largestBatchBytes);
        if (request.getExistOk()) {
            requireReadableSettings(request);
        }
        PrincipalRights rights = CallRights.current().rights().get();
        CompletableFuture<CreateTopicResponse> created =
                createNew(request.toBuilder().clearExistOk().build(), rights);
        return request.getExistOk()
                ? created.exceptionallyCompose(thrown -> compareIfExists(request, thrown))
                : created;
    }

    /**
     * Refuses settings whose comparison would reveal what the caller may not read. It does so for a
     * new topic too, or a program would fail only at its second start.
     */
    private static void requireReadableSettings(CreateTopicRequest request) {
        List<String> guarded =
                request.getConfigsMap().keySet().stream()
                        .filter(name -> !TopicQueries.NEEDED_TO_WRITE.contains(name))
                        .sorted()
                        .toList();
        if (guarded.isEmpty()) {
            return;
        }
        CallRights.current()
                .refusalOf(Permission.onTopic(Operation.DESCRIBE, request.getTopic()).forSettings())
                .ifPresent(why -> {
                    String message =
                            "%s (Kafka's DescribeConfigs), which exist_ok needs to compare %s"
                                    .formatted(why.message(), String.join(", ", guarded));
                    throw StatusTranslator.toException(
                            new LogFailure(
                                    why.error(),
                                    message,
                                    why.metadata(),
                                    why.field(),
                                    why.retryDelay()));
                });
    }

    private CompletableFuture<CreateTopicResponse> compareIfExists(
            CreateTopicRequest request, Throwable thrown) {
        if (StatusTranslator.fromException(Futures.causeOf(thrown))
                .filter(why -> why.error() == LogError.TOPIC_EXISTS)
                .isEmpty()) {
            return CompletableFuture.failedFuture(thrown);
        }
        return view.confirmed(AT_MOST)
                .thenApply(image -> {
                    TopicImage present =
                            image.flatMap(known -> known.topic(request.getTopic()))
                                    .orElseThrow(() ->
                                            StatusTranslator.toException(
                                                    LogFailure.of(
                                                            LogError.LEADER_UNKNOWN,
                                                            "the topic has just changed, or no controller answers")));
                    TopicDescription whole =
                            descriptions
                                    .description(present.topic(), present.partitions().size())
                                    .build();
                    return ExistingTopicCheck.compare(request, whole);
                });
    }

    private CompletableFuture<CreateTopicResponse> createNew(
            CreateTopicRequest request, PrincipalRights rights) {
        return administerWithStore(
                        TopicDefaults.isTiered(request.getConfigsMap()),
                        request.getValidateOnly(),
                        validateOnly ->
                                AdministerRequest.newBuilder()
                                        .setCreateTopic(
                                                request.toBuilder().setValidateOnly(validateOnly)))
                .thenApply(result -> {
                    TopicEntry topic = result.topic().orElseThrow();
                    TopicDescription whole =
                            descriptions
                                    .description(topic, result.partitions().size())
                                    .setTierId(result.tierId())
                                    .addAllPartitions(describe(result.partitions()))
                                    .build();
                    return CreateTopicResponse.newBuilder()
                            .setTopic(TopicQueries.withVisibleSettings(whole, rights))
                            .build();
                });
    }

    public CompletableFuture<AlterTopicConfigResponse> alterConfig(AlterTopicConfigRequest given) {
        AlterTopicConfigRequest request =
                given.toBuilder()
                        .putAllConfigs(SettingUnits.converted(given.getConfigsMap()))
                        .build();
        TopicChangeChecks.check(request);
        TopicChangeChecks.checkBatchBytes(request.getConfigsMap(), largestBatchBytes);
        boolean isTiered =
                view.image()
                        .topic(request.getTopic())
                        .filter(topic -> TopicDefaults.isTiered(topic.topic().configs()))
                        .isPresent();
        return administerWithStore(
                        TopicDefaults.isTiered(request.getConfigsMap()) && !isTiered,
                        request.getValidateOnly(),
                        validateOnly ->
                                AdministerRequest.newBuilder()
                                        .setAlterTopicConfig(
                                                request.toBuilder().setValidateOnly(validateOnly)))
                .thenApply(result ->
                        AlterTopicConfigResponse.newBuilder()
                                .addAllConfigs(
                                        descriptions.configs(
                                                result.topic().orElseGet(() -> unchanged(request))))
                                .build());
    }

    /** Returns the topic from the image, for a request that changed nothing. */
    private TopicEntry unchanged(AlterTopicConfigRequest request) {
        return view.image()
                .topic(request.getTopic())
                .map(TopicImage::topic)
                .orElseThrow(() ->
                        TopicNames.unknown(view.image(), request.getTopic(), Optional.empty()));
    }

    public CompletableFuture<CreatePartitionsResponse> createPartitions(
            CreatePartitionsRequest request) {
        TopicChangeChecks.check(request);
        return (request.getAllowReordering() ? addPartitions(request) : addIfEmpty(request))
                .thenApply(result ->
                        CreatePartitionsResponse.newBuilder()
                                .addAllPartitions(describe(result.partitions()))
                                .build());
    }

    /**
     * Lets the controller check first, so that a mistake or a repeated request needs no consent.
     */
    private CompletableFuture<ChangeResult> addIfEmpty(CreatePartitionsRequest request) {
        Executor inCall = Context.current().fixedContextExecutor(Runnable::run);
        return addPartitions(request.toBuilder().setValidateOnly(true).build())
                .thenCompose(planned -> {
                    if (planned.partitions().isEmpty()) {
                        return CompletableFuture.completedFuture(planned);
                    }
                    PartitionEntry first = planned.partitions().get(0);
                    CreatePartitionsRequest ofThatTopic =
                            request.toBuilder().setTopicId(first.topicId().toString()).build();
                    return reordering
                            .requireEmpty(request.getTopic(), first.topicId(), first.partition())
                            .thenComposeAsync(empty -> addPartitions(ofThatTopic), inCall);
                });
    }

    private CompletableFuture<ChangeResult> addPartitions(CreatePartitionsRequest request) {
        return administer(AdministerRequest.newBuilder().setCreatePartitions(request));
    }

    /**
     * Sends a change. If it turns tiering on, the controller checks it first, and then all brokers
     * check the store (S13).
     *
     * @param request returns the change with this value of {@code validate_only}
     */
    private CompletableFuture<ChangeResult> administerWithStore(
            boolean turnsOn,
            boolean validateOnly,
            Function<Boolean, AdministerRequest.Builder> request) {
        if (!turnsOn) {
            return administer(request.apply(validateOnly));
        }
        Duration atMost = CallDeadline.remaining(AT_MOST);
        Executor inCall = Context.current().fixedContextExecutor(Runnable::run);
        return administer(request.apply(true))
                .thenCompose(valid -> admission.admit(validateOnly, atMost))
                .thenComposeAsync(admitted -> administer(request.apply(validateOnly)), inCall);
    }

    private CompletableFuture<ChangeResult> administer(AdministerRequest.Builder request) {
        return controller
                .administer(request.build(), CallDeadline.remaining(AT_MOST))
                .thenApply(ChangeResult::of);
    }

    private List<PartitionDescription> describe(List<PartitionEntry> partitions) {
        MetadataImage image = view.image();
        return partitions.stream()
                .map(partition -> PartitionDescriptions.of(partition, image))
                .toList();
    }
}

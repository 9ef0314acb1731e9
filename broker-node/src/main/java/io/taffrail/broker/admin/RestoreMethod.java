// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.admin;

import io.taffrail.api.StatusTranslator;
import io.taffrail.api.TierTranslator;
import io.taffrail.api.TopicIdTranslator;
import io.taffrail.api.internal.v1.AdministerResponse;
import io.taffrail.api.internal.v1.TierCommand;
import io.taffrail.api.internal.v1.TierRestore;
import io.taffrail.api.internal.v1.TierTopic;
import io.taffrail.api.v1.PartitionOffsets;
import io.taffrail.api.v1.RestoreTopicRequest;
import io.taffrail.api.v1.RestoreTopicResponse;
import io.taffrail.api.v1.TopicDescription;
import io.taffrail.broker.metadata.ActiveController;
import io.taffrail.broker.metadata.ClusterView;
import io.taffrail.broker.metadata.LowFeatureLevel;
import io.taffrail.broker.tier.UploadProgress;
import io.taffrail.model.Futures;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.TopicId;
import io.taffrail.model.cluster.FeatureLevel;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.TopicImage;
import io.taffrail.model.tier.TierId;
import io.taffrail.model.tier.TierState;
import io.taffrail.model.tier.TopicTier;
import io.taffrail.model.tier.Uploaded;
import io.taffrail.tier.bucket.Bucket;
import io.taffrail.tier.bucket.Lanes;
import io.taffrail.tier.bucket.PartitionObjects;
import io.taffrail.tier.bucket.StoredTopic;
import io.taffrail.tier.bucket.TakeOverMarker;
import io.taffrail.tier.store.StoreException;
import io.taffrail.tier.write.RestoredManifest;
import io.taffrail.tier.write.Sweep;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * AdminService.RestoreTopic: creates a topic from the manifests in the store (S14). Thread-safe.
 */
final class RestoreMethod {
    private static final Logger LOG = LoggerFactory.getLogger(RestoreMethod.class);
    private static final Duration AT_MOST = Duration.ofMinutes(10);
    private static final Duration COMMAND_AT_MOST = Duration.ofSeconds(30);

    private final ClusterView view;
    private final ActiveController controller;
    private final StoreAdmission admission;
    private final TierAccess access;
    private final TopicDescriptions descriptions;

    RestoreMethod(
            ClusterView view,
            ActiveController controller,
            StoreAdmission admission,
            TierAccess access,
            TopicDescriptions descriptions) {
        this.view = view;
        this.controller = controller;
        this.admission = admission;
        this.access = access;
        this.descriptions = descriptions;
    }

    CompletableFuture<RestoreTopicResponse> restore(RestoreTopicRequest request) {
        Optional<TierId> asked = TopicChangeChecks.check(request);
        MetadataImage image = view.image();
        LowFeatureLevel.refusal(image, FeatureLevel.TIERS, "tiered topics")
                .ifPresent(
                        refusal -> {
                            throw StatusTranslator.toException(refusal);
                        });
        Optional<TopicImage> present = image.topic(request.getTopic());
        if (present.isPresent()) {
            return takeOver(request, asked, present.get(), image);
        }
        Duration atMost = CallDeadline.remaining(AT_MOST);
        Bucket bucket = new Bucket(access.store(), access.threads());
        CompletableFuture<RestoreTopicResponse> restored =
                admission
                        .admit(request.getValidateOnly(), atMost)
                        .thenCompose(admitted -> bucket.contents())
                        .thenCompose(
                                contents ->
                                        bucket.describe(
                                                RestoreSource.choose(
                                                        contents,
                                                        request.getTopic(),
                                                        asked,
                                                        view.image().tiers(),
                                                        access.store().location())))
                        .thenCompose(source -> create(request, source));
        return admission.within(restored, atMost);
    }

    private CompletableFuture<RestoreTopicResponse> takeOver(
            RestoreTopicRequest request,
            Optional<TierId> asked,
            TopicImage topic,
            MetadataImage image) {
        TopicId topicId = topic.topic().topicId();
        Optional<TopicTier> tier =
                image.tiers().of(topicId).filter(found -> !found.former().isEmpty());
        Optional<TierId> source =
                tier.map(found -> found.former().get(0).tierId())
                        .filter(id -> asked.map(id::equals).orElse(true));
        if (!request.getTakeOver()
                || source.isEmpty()
                || request.getConfigsCount() > 0
                || request.getReplicationFactor() > 0) {
            throw StatusTranslator.toException(
                    LogFailure.of(
                                    LogError.TOPIC_EXISTS,
                                    "topic '%s' already exists, so it cannot be restored"
                                            .formatted(request.getTopic()))
                            .inField("topic"));
        }
        CompletableFuture<?> prepared = requireNoLoss(request, tier.get(), image);
        if (!request.getValidateOnly()) {
            prepared = prepared.thenCompose(checked -> markTakeOver(tier.get().takingOver()));
        }
        return admission
                .within(prepared, CallDeadline.remaining(AT_MOST))
                .thenCompose(
                        marked ->
                                send(
                                        TierCommand.newBuilder()
                                                .setTakeOverTopicId(
                                                        TopicIdTranslator.toProto(topicId)),
                                        request.getValidateOnly()))
                .thenApply(
                        done ->
                                RestoreTopicResponse.newBuilder()
                                        .setTopic(
                                                descriptions
                                                        .description(
                                                                topic.topic(),
                                                                topic.partitions().size())
                                                        .setTierId(tier.get().tierId().toString()))
                                        .setSourceTierId(source.get().toString())
                                        .setExisted(true)
                                        .build());
    }

    private CompletableFuture<Void> requireNoLoss(
            RestoreTopicRequest request, TopicTier tier, MetadataImage image) {
        if (request.getAcceptLoss() || tier.former().get(0).takenOver()) {
            return CompletableFuture.completedFuture(null);
        }
        TakeOverCheck check =
                new TakeOverCheck(new Bucket(access.store(), access.threads()), image, tier);
        return check.loss()
                .thenAccept(
                        loss ->
                                loss.ifPresent(
                                        records -> {
                                            throw StoreAdmission.refusal(
                                                    ("taking over would delete records of the former cluster that '%s' does not have: %s."
                                                                    + " To keep them instead of what was written here, delete the topic and restore it again. To delete them, give --accept-loss")
                                                            .formatted(
                                                                    request.getTopic(), records));
                                        }));
    }

    /** Lets the controller check the topic before anything is written to the store. */
    private CompletableFuture<RestoreTopicResponse> create(
            RestoreTopicRequest request, StoredTopic source) {
        RestoreSource.requireWhole(
                source, request.getConfigsMap(), request.getAcceptLoss(), access.clock().wallMs());
        TierTopic topic = describe(request, source);
        List<TierState> stored =
                source.partitions().stream()
                        .map(
                                each ->
                                        new TierState(
                                                each.logStartOffset(),
                                                each.endOffset(),
                                                Optional.empty(),
                                                false))
                        .toList();
        return send(command(topic, stored), true)
                .thenCompose(
                        checked ->
                                request.getValidateOnly()
                                        ? CompletableFuture.completedFuture(
                                                response(checked, source, stored))
                                        : writeManifests(topic)
                                                .thenCompose(
                                                        states ->
                                                                commit(topic, states)
                                                                        .thenApply(
                                                                                done ->
                                                                                        response(
                                                                                                done,
                                                                                                source,
                                                                                                states))));
    }

    private int stayingBrokers() {
        long count =
                view.image().brokers().stream().filter(each -> !each.decommissioning()).count();
        return (int) Math.max(1, count);
    }

    private TierTopic describe(RestoreTopicRequest request, StoredTopic source) {
        TierId tierId = new TierId(access.ids().get());
        int partitions = source.partitions().size();
        int replicas =
                request.getReplicationFactor() > 0
                        ? request.getReplicationFactor()
                        : Math.min(source.replicationFactor(), stayingBrokers());
        return TierTopic.newBuilder()
                .setName(source.name())
                .setPlace(
                        TierTranslator.toProto(
                                source.tier()
                                        .succeededBy(
                                                tierId,
                                                partitions,
                                                request.getTakeOver(),
                                                Optional.of(tierId))))
                .setPartitionCount(partitions)
                .setReplicationFactor(replicas)
                .putAllConfigs(source.configs())
                .putAllConfigs(request.getConfigsMap())
                .setClusterId(view.clusterId())
                .build();
    }

    /** Stops the former cluster's commits if a topic takes over its tier (S14). */
    private CompletableFuture<List<TierId>> markTakeOver(TopicTier tier) {
        return Lanes.map(
                tier.owned().stream().skip(1).limit(1).toList(),
                former -> {
                    TakeOverMarker.create(access.store(), former, tier.tierId());
                    return former;
                },
                access.threads());
    }

    private CompletableFuture<List<TierState>> writeManifests(TierTopic topic) {
        return markTakeOver(TierTranslator.toModel(topic.getPlace()))
                .thenCompose(
                        marked ->
                                Lanes.map(
                                        IntStream.range(0, topic.getPartitionCount())
                                                .boxed()
                                                .toList(),
                                        partition ->
                                                RestoredManifest.write(
                                                        new PartitionObjects(
                                                                access.store(), partition),
                                                        topic,
                                                        access.clock().wallMs()),
                                        access.threads()))
                .whenComplete(
                        (states, thrown) -> {
                            if (thrown != null) {
                                discard(topic);
                            }
                        });
    }

    /**
     * Keeps the manifests unless the controller has refused them, because it may have taken them.
     */
    private CompletableFuture<AdministerResponse> commit(TierTopic topic, List<TierState> states) {
        return send(command(topic, states), false)
                .whenComplete(
                        (done, thrown) -> {
                            if (thrown != null
                                    && StatusTranslator.fromException(Futures.causeOf(thrown))
                                            .filter(
                                                    failure ->
                                                            failure.error()
                                                                    != LogError.NOT_CONTROLLER)
                                            .isPresent()) {
                                discard(topic);
                            }
                        });
    }

    private void discard(TierTopic topic) {
        TopicTier tier = TierTranslator.toModel(topic.getPlace());
        TierId tierId = tier.tierId();
        access.threads()
                .execute(
                        () -> {
                            try {
                                TakeOverMarker.delete(
                                        access.store(), tier.former().get(0).tierId(), tierId);
                                while (!Sweep.retired(access.store(), tierId)) {
                                    LOG.debug("deleted manifests of the failed restore {}", tierId);
                                }
                            } catch (StoreException e) {
                                LOG.warn(
                                        "the failed restore of '{}' has left manifests in the folder {} of the object store, which you may delete: {}",
                                        topic.getName(),
                                        tierId,
                                        e.getMessage());
                            }
                        });
    }

    private static TierCommand.Builder command(TierTopic topic, List<TierState> states) {
        TopicId topicId = TopicIdTranslator.toModel(topic.getPlace().getTopicId());
        TierRestore.Builder restore =
                TierRestore.newBuilder()
                        .setTopic(topic.getName())
                        .setPlace(topic.getPlace())
                        .putAllConfigs(topic.getConfigsMap())
                        .setReplicationFactor(topic.getReplicationFactor());
        for (TierState state : states) {
            restore.addPartitions(
                    TierTranslator.toProto(topicId, restore.getPartitionsCount(), state));
        }
        return TierCommand.newBuilder().setRestore(restore);
    }

    private CompletableFuture<AdministerResponse> send(
            TierCommand.Builder command, boolean validateOnly) {
        return controller.administer(
                StoreAdmission.request(command, validateOnly), COMMAND_AT_MOST);
    }

    private RestoreTopicResponse response(
            AdministerResponse answer, StoredTopic source, List<TierState> states) {
        ChangeResult result = ChangeResult.of(answer);
        TopicDescription.Builder topic =
                descriptions
                        .description(result.topic().orElseThrow(), states.size())
                        .setTierId(result.tierId());
        RestoreTopicResponse.Builder response =
                RestoreTopicResponse.newBuilder()
                        .setSourceTierId(source.tier().tierId().toString());
        for (PartitionEntry entry : result.partitions()) {
            TierState state = states.get(entry.partition());
            StoredTopic.Partition stored = source.partitions().get(entry.partition());
            long endOffset = state.localStartOffset();
            topic.addPartitions(
                    PartitionDescriptions.of(entry, view.image()).toBuilder()
                            .setOffsets(
                                    PartitionOffsets.newBuilder()
                                            .setLogStartOffset(state.logStartOffset())
                                            .setHighWatermark(endOffset)
                                            .setLogEndOffset(endOffset))
                            .setTier(
                                    ProgressDescriptions.of(
                                            new UploadProgress(
                                                    endOffset,
                                                    endOffset,
                                                    state.uploaded()
                                                            .map(Uploaded::bytes)
                                                            .orElse(stored.bytes()),
                                                    0,
                                                    Duration.ZERO))));
            if (stored.isMissing()) {
                response.addMissingPartitions(entry.partition());
            }
        }
        return response.setTopic(topic).build();
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.backups.restore;

import io.grpc.StatusRuntimeException;
import io.taffrail.api.TierTranslator;
import io.taffrail.api.internal.v1.PointTopic;
import io.taffrail.broker.backups.store.ObjectStoreCheck;
import io.taffrail.model.tier.TierId;
import io.taffrail.model.tier.TopicTier;
import io.taffrail.tier.backup.BackupStore;
import io.taffrail.tier.bucket.SuccessorMarkerFolder;
import io.taffrail.tier.bucket.TakeOverMarker;
import io.taffrail.tier.store.StoreException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;

/**
 * Lets a restored cluster take over the backups and tiers of the former cluster, by writing markers
 * to the object store (B16). A cluster that finds such a marker stops its uploads and backups, so
 * that two clusters do not write to the same place. All methods block. Refusals are thrown as
 * exceptions for the client.
 *
 * @param isForced whether to depose a cluster that has taken over before
 */
record BackupTakeOver(
        BackupStore backups, UUID clusterId, RecoveryPointRestorePlan plan, boolean isForced) {
    /**
     * Marker to write.
     *
     * @param folderOf returns the markers of the former cluster or tier, or of a rival
     */
    private record Claim(
            String subject,
            Function<UUID, SuccessorMarkerFolder> folderOf,
            UUID former,
            UUID successor) {
        SuccessorMarkerFolder folder() {
            return folderOf.apply(former);
        }
    }

    /** The claim of the backups comes first, so that it decides between two restores. */
    private List<Claim> claims() {
        UUID former = plan.point().clusterId();
        List<Claim> claims =
                new ArrayList<>(
                        List.of(
                                new Claim(
                                        "the cluster " + former,
                                        backups::markersOf,
                                        former,
                                        clusterId)));
        for (PointTopic topic : plan.created()) {
            if (topic.hasPlace()) {
                TopicTier place = TierTranslator.toModel(topic.getPlace());
                claims.add(
                        new Claim(
                                "the tier of topic '%s'".formatted(topic.getName()),
                                id -> TakeOverMarker.of(backups.store(), new TierId(id)),
                                place.former().get(0).tierId().value(),
                                place.tierId().value()));
            }
        }
        return claims;
    }

    /**
     * Refuses if another has taken over, unless that is forced. Returns a warning for the first
     * rival.
     */
    Optional<String> check() throws StoreException {
        backups.requireOwner(clusterId);
        for (Claim claim : claims()) {
            Optional<UUID> rival = claim.folder().rivalOf(claim.successor);
            if (rival.isPresent() && !isForced) {
                throw refusal(claim, rival.get());
            }
            if (rival.isPresent()) {
                return Optional.of(
                        "%s was already taken over by %s, which will now stop its uploads and backups"
                                .formatted(claim.subject, rival.get()));
            }
        }
        return Optional.empty();
    }

    private static StatusRuntimeException refusal(Claim claim, UUID rival) {
        return ObjectStoreCheck.refusal(
                "%s was already taken over by %s. If that has recovery points, restore one of them. If it is gone without any, or has restored the wrong time, give --force"
                        .formatted(claim.subject, rival));
    }

    /** Writes the markers. After a refusal, none of them is left. Returns their number. */
    int claim() throws StoreException {
        List<Claim> made = new ArrayList<>();
        for (Claim claim : claims()) {
            if (isForced) {
                depose(claim);
            }
            Optional<UUID> rival = claim.folder().claim(claim.successor);
            if (rival.isPresent()) {
                for (Claim each : made) {
                    each.folder().delete(each.successor);
                }
                throw refusal(claim, rival.get());
            }
            made.add(claim);
        }
        markOlderTiers();
        return made.size();
    }

    /**
     * Leads the former cluster from tiers that an undelete has taken over without a marker to the
     * new one (S14).
     */
    private void markOlderTiers() throws StoreException {
        for (PointTopic topic : plan.created()) {
            List<TierId> owned =
                    topic.hasPlace() ? TierTranslator.toModel(topic.getPlace()).owned() : List.of();
            for (int i = 2; i < owned.size(); i++) {
                var _ = TakeOverMarker.claim(backups.store(), owned.get(i), owned.get(i - 1));
            }
        }
    }

    private static void depose(Claim claim) throws StoreException {
        SuccessorMarkerFolder folder = claim.folder();
        for (UUID rival : folder.successors()) {
            if (!rival.equals(claim.successor)) {
                claim.folderOf.apply(rival).create(claim.successor);
                folder.create(
                        claim.successor); // first, so that the former cluster never finds none
                folder.delete(rival);
            }
        }
    }
}

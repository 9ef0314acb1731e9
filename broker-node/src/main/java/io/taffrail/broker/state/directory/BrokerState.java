// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.state.directory;

import io.taffrail.logstore.files.DamagedFileException;
import io.taffrail.logstore.files.FileSystem;
import io.taffrail.logstore.files.SmallFile;
import io.taffrail.model.cluster.MetadataVersion;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Content of the file {@code broker-state}: what a broker must remember from one start to the next.
 * The file exists from formatting on, so that its loss is noticed. Without it a broker could accept
 * old metadata as new (P4), or an old copy of a disk as the disk itself (P2).
 *
 * @param epoch broker epoch of the last registration (P2); empty before the first
 * @param bootId boot id of the kernel at that registration (P21); empty if the kernel has none
 * @param diskAttachment attachment of the disk under the directory at that registration (P21)
 * @param appliedMetadata newest metadata for which the directories of all replicas exist (P4)
 * @param horizonsChecked whether 2.0 or later has opened the logs. Older builds do not write it
 *     (P31)
 */
record BrokerState(
        OptionalLong epoch,
        Optional<String> bootId,
        Optional<String> diskAttachment,
        MetadataVersion appliedMetadata,
        boolean horizonsChecked) {
    /** State before the first registration. */
    static final BrokerState NEW =
            new BrokerState(
                    OptionalLong.empty(),
                    Optional.empty(),
                    Optional.empty(),
                    MetadataVersion.NONE,
                    true);

    static final String FILE_NAME = "broker-state";

    private static final String KIND = "taffrail-broker-state 1";

    BrokerState registered(
            long brokerEpoch, Optional<String> runningBootId, Optional<String> presentAttachment) {
        return new BrokerState(
                OptionalLong.of(brokerEpoch),
                runningBootId,
                presentAttachment,
                appliedMetadata,
                horizonsChecked);
    }

    BrokerState applied(MetadataVersion version) {
        return new BrokerState(epoch, bootId, diskAttachment, version, horizonsChecked);
    }

    BrokerState withHorizonsChecked(boolean checked) {
        return new BrokerState(epoch, bootId, diskAttachment, appliedMetadata, checked);
    }

    /** Writes the file. The file and its directory are durable when this returns. */
    void write(FileSystem files, Path dataDirectory) throws IOException {
        List<String> lines = new ArrayList<>();
        epoch.ifPresent(value -> lines.add("broker_epoch " + value));
        bootId.ifPresent(value -> lines.add("boot_id " + value));
        diskAttachment.ifPresent(value -> lines.add("disk_attachment " + value));
        lines.add("metadata_term " + appliedMetadata.term());
        lines.add("metadata_index " + appliedMetadata.index());
        if (horizonsChecked) {
            lines.add("horizons_checked true");
        }
        file(files, dataDirectory).replace(lines);
    }

    /**
     * Reads the file.
     *
     * @throws DamagedFileException if the content is not what was written, or the file is missing
     */
    static BrokerState read(FileSystem files, Path dataDirectory) throws IOException {
        SmallFile file = file(files, dataDirectory);
        List<String> lines =
                file.read()
                        .orElseThrow(
                                () -> new DamagedFileException(file.path(), "the file is missing"));
        FileFields fields = FileFields.of(file.path(), lines);
        return new BrokerState(
                fields.optionalNumber("broker_epoch").stream()
                        .mapToLong(Long::longValue)
                        .findFirst(),
                fields.optional("boot_id"),
                fields.optional("disk_attachment"),
                new MetadataVersion(
                        fields.number("metadata_term"), fields.number("metadata_index")),
                fields.optional("horizons_checked").isPresent());
    }

    private static SmallFile file(FileSystem files, Path dataDirectory) {
        return new SmallFile(files, dataDirectory.resolve(FILE_NAME), KIND);
    }
}

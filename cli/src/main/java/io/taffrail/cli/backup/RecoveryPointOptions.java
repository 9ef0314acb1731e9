// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.backup;

import com.fasterxml.jackson.core.JsonGenerator;
import io.taffrail.cli.PointInTime;
import io.taffrail.cli.TextTable;
import io.taffrail.client.control.RecoveryPoint;
import io.taffrail.model.Clock;
import io.taffrail.model.config.Quantity;
import io.taffrail.model.tier.BackupPoint;
import io.taffrail.model.tier.TierId;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.UUID;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/** Adds the options {@code --from} and {@code --at} to a command, which choose a recovery point. */
final class RecoveryPointOptions {
    @Option(
            names = "--from",
            paramLabel = "CLUSTER",
            converter = ClusterId.class,
            description =
                    "Use the points of the cluster with this id, if the store has those of several.")
    private UUID from;

    @Option(
            names = "--at",
            paramLabel = "TIME",
            converter = Moment.Converter.class,
            description =
                    "Use the newest point up to this time, such as 2027-01-31T12:00:00Z, or up to this age, such as 2h. Default: the newest.")
    private Moment at;

    private record Moment(Instant time, boolean isAge) {
        static final class Converter implements ITypeConverter<Moment> {
            @Override
            public Moment convert(String text) {
                return new Moment(new Time().convert(text), Quantity.hasUnit(text));
            }
        }
    }

    Optional<UUID> from() {
        return Optional.ofNullable(from);
    }

    Optional<Instant> at() {
        return Optional.ofNullable(at).map(Moment::time);
    }

    boolean isAge() {
        return at != null && at.isAge();
    }

    static RecoveryPoint shown(BackupPoint point, String takenOverBy) {
        return new RecoveryPoint(
                point.clusterId().toString(),
                point.number(),
                Instant.ofEpochSecond(point.seconds()),
                takenOverBy);
    }

    static String ageOf(RecoveryPoint point) {
        return TextTable.time(
                Duration.ofMillis(
                        Math.max(0, Clock.SYSTEM.wallMs() - point.time().toEpochMilli())));
    }

    static void write(JsonGenerator json, RecoveryPoint point) throws IOException {
        json.writeStringField("clusterId", point.clusterId());
        json.writeStringField("time", point.time().toString());
    }

    static final class ClusterId implements ITypeConverter<UUID> {
        @Override
        public UUID convert(String text) {
            return TierId.parse(text)
                    .orElseThrow(() ->
                            new TypeConversionException(
                                    "'%s' is not the id of a cluster, as 'taffrail backup list' shows it"
                                            .formatted(text)))
                    .value();
        }
    }

    /** Also takes a time without {@code @}, as the commands print it. */
    static final class Time implements ITypeConverter<Instant> {
        @Override
        public Instant convert(String text) {
            return Instant.ofEpochMilli(
                    PointInTime.read(text)
                            .orElseGet(() -> PointInTime.read("@" + text).orElseThrow()));
        }
    }
}

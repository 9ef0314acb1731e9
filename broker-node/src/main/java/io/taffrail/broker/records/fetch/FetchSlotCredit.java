// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.fetch;

import static io.taffrail.broker.records.fetch.RequestFields.requireNotNegative;

import io.taffrail.api.v1.Demand;
import io.taffrail.model.RefusedException;

/**
 * Counts the flow-control credit, in bytes and records, that a client has granted for one partition
 * of a Fetch stream and that is not used yet. A unit counts only if the first grant named it. A
 * balance may fall below zero, by one batch, and later grants pay that off first.
 */
final class FetchSlotCredit {
    private final long maxBytes;
    private final boolean countsBytes;
    private final boolean countsRecords;
    private long bytes;
    private long records;

    private FetchSlotCredit(Demand first, long maxBytes) {
        this.maxBytes = maxBytes;
        this.countsBytes = first.hasBytes();
        this.countsRecords = first.hasRecords();
    }

    /**
     * Returns the credit of a slot that opens with this demand.
     *
     * @throws RefusedException if the demand is negative
     */
    static FetchSlotCredit opened(Demand first, long maxBytes) throws RefusedException {
        FetchSlotCredit credit = new FetchSlotCredit(first, maxBytes);
        credit.grant("open.demand", first);
        return credit;
    }

    /**
     * Adds to the balances of the units that count.
     *
     * @throws RefusedException if the demand is negative; no balance changes then
     */
    void grant(String field, Demand demand) throws RefusedException {
        requireNotNegative(field + ".bytes", demand.getBytes());
        requireNotNegative(field + ".records", demand.getRecords());
        bytes = Math.min(plus(bytes, demand.getBytes()), maxBytes);
        records = plus(records, demand.getRecords());
    }

    /**
     * Returns the balance as a first demand, so that another slot can continue with it. Leaves out
     * a debt.
     */
    Demand asDemand() {
        return demand(bytes, records);
    }

    /** Returns the credit that such a slot begins with. */
    FetchSlotCredit withoutDebt() {
        FetchSlotCredit copy = new FetchSlotCredit(asDemand(), maxBytes);
        copy.bytes = Math.max(0, bytes);
        copy.records = Math.max(0, records);
        return copy;
    }

    /** Returns the grant that raises the balance of such a slot to this one. */
    Demand surplusOver(FetchSlotCredit other) {
        return demand(bytes - other.bytes, records - other.records);
    }

    private Demand demand(long ofBytes, long ofRecords) {
        Demand.Builder demand = Demand.newBuilder();
        if (countsBytes) {
            demand.setBytes(Math.max(0, ofBytes));
        }
        if (countsRecords) {
            demand.setRecords(Math.max(0, ofRecords));
        }
        return demand.build();
    }

    void spend(long costBytes, long costRecords) {
        bytes -= countsBytes ? costBytes : 0;
        records -= countsRecords ? costRecords : 0;
    }

    /** Returns whether another response may be sent. */
    boolean isPositive() {
        return bytes() > 0 && records() > 0;
    }

    /** Returns the balance in bytes, or the largest number if bytes do not count. */
    long bytes() {
        return countsBytes ? bytes : Long.MAX_VALUE;
    }

    /** Returns the balance in records, or the largest number if records do not count. */
    long records() {
        return countsRecords ? records : Long.MAX_VALUE;
    }

    private static long plus(long balance, long grant) {
        return balance > Long.MAX_VALUE - grant && balance > 0 ? Long.MAX_VALUE : balance + grant;
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.taffrail.workload;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.workload.RecordBook.Outcome;
import org.junit.jupiter.api.Test;

class RecordBookTest {
    private final RecordBook book = new RecordBook();
    private final String first = book.next("orders", "go");
    private final String second = book.next("orders", "go");

    @Test
    void missesOnlyStoredRecordsAndCountsRepetitions() {
        book.answered(first, Outcome.STORED);
        assertThat(book.missing()).containsExactly(first);
        book.received("orders", first, 0, 0);
        book.received("orders", first, 0, 0);
        assertThat(book.missing()).isEmpty();
        assertThat(book.findings()).isEmpty();
        assertThat(book.counts()).containsEntry("orders", new RecordBook.Count(1, 1));
    }

    @Test
    void findsARecordThatIsStoredTwice() {
        book.received("orders", first, 0, 0);
        book.received("orders", first, 0, 1);
        assertFinds("stored twice");
    }

    @Test
    void findsTwoRecordsAtOneOffset() {
        book.received("orders", first, 0, 0);
        book.received("orders", second, 0, 0);
        assertFinds("has both");
    }

    @Test
    void findsAChangedOrder() {
        book.received("orders", second, 0, 0);
        book.received("orders", first, 0, 1);
        assertFinds("overtaken");
    }

    @Test
    void findsAnAbortedRecord() {
        book.received("orders", first);
        book.answered(first, Outcome.ABORTED);
        assertFinds("aborted");
    }

    @Test
    void findsARecordOfAnotherTopic() {
        book.received("jobs", first);
        assertFinds("does not belong");
    }

    private void assertFinds(String text) {
        assertThat(book.findings()).singleElement().asString().contains(text);
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cluster;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

class LedgerTest {
    private static final String DEBIT = MoneyWorker.postingsOf(0).get(0);
    private static final String CREDIT = MoneyWorker.postingsOf(0).get(1);

    private final Ledger ledger = new Ledger();

    @Test
    void aTransferNeedsBothHalves() {
        ledger.add(CREDIT, "a");
        assertThatThrownBy(() -> ledger.requireExactly(1))
                .hasMessageContaining("all transfers are posted");

        ledger.add(DEBIT, "a");
        ledger.requireExactly(1);
    }

    @Test
    void convictsRepeatedForeignAndTornPostings() {
        ledger.add(DEBIT, "a");

        assertThatThrownBy(() -> ledger.add(DEBIT, "b")).hasMessageContaining("comes once");
        assertThatThrownBy(() -> ledger.add("0 5 100", "a"))
                .hasMessageContaining("a posting of its transfer");
        assertThatThrownBy(() -> ledger.add(CREDIT, "b"))
                .hasMessageContaining("transaction of the other half");
    }
}

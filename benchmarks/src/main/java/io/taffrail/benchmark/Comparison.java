// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark;

import java.util.ArrayList;
import java.util.List;

/**
 * Alternating measurement of the bare file system and the store. The order changes in each round,
 * so that other load on the machine affects both alike.
 *
 * @param rounds number of rounds that count
 * @param warmUps number of rounds before them, whose results are discarded
 */
record Comparison(int rounds, int warmUps) {
    /** Operation that runs once and returns its rate. */
    interface Run {
        double rate() throws Exception;
    }

    Finding of(String what, String unit, Run bare, Run store) throws Exception {
        List<Double> bareRates = new ArrayList<>();
        List<Double> storeRates = new ArrayList<>();
        for (int round = 0; round < warmUps + rounds; round++) {
            if (round == warmUps) {
                bareRates.clear();
                storeRates.clear();
            }
            if (round % 2 == 0) {
                bareRates.add(bare.rate());
                storeRates.add(store.rate());
            } else {
                storeRates.add(store.rate());
                bareRates.add(bare.rate());
            }
        }
        return Finding.of(what, unit, new Samples(bareRates), new Samples(storeRates));
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.transactions;

/**
 * Chances of the events in a history.
 *
 * @param harm chance that a message is lost; the chances of other faults are multiples of it
 * @param unclean whether a replica that lacks committed records may become a topic's leader
 * @param replication chance in each millisecond that the followers of a partition fetch
 * @param ownShares chance that a writer appends its records itself
 * @param haste multiple of {@code harm} with which such a writer commits without its answers
 */
record ModelOdds(double harm, boolean unclean, double replication, double ownShares, double haste) {
    /** Commits that reach a leader before the followers have the records (T3). */
    static final ModelOdds EARLY_COMMITS = new ModelOdds(0.03, false, 0.1, 1, 30);

    /** No faults but those of a script, which may lose records. */
    static final ModelOdds SCRIPTED = new ModelOdds(0, true, 0.4, 0.5, 0);

    private static final double[] HARM = {0.01, 0.03, 0.08};

    /** Returns the usual chances. Every fifth seed has unclean elections. */
    static ModelOdds of(long seed) {
        return new ModelOdds(HARM[Math.floorMod(seed, HARM.length)], seed % 5 == 4, 0.4, 0.5, 3);
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.admin;

/**
 * Problem of a cluster, as texts for people.
 *
 * @param summary short description, such as "broker 2 is fenced"
 * @param advice its cause or effect, and what an operator can do
 */
public record HealthProblem(String summary, String advice) {
    @Override
    public String toString() {
        return summary + ": " + advice;
    }
}

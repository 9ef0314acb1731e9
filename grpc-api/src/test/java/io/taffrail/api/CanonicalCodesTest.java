// SPDX-License-Identifier: Apache-2.0
package io.taffrail.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.model.LogError.CanonicalCode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class CanonicalCodesTest {
    @ParameterizedTest
    @EnumSource
    void keepsTheName(CanonicalCode code) {
        assertThat(CanonicalCodes.toGrpc(code).name()).isEqualTo(code.name());
    }
}

package org.steelworks.core.run;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.spec.TrainSpec.Kernels;

class KernelSetRuleTest {
    @ParameterizedTest
    @CsvSource({
        "AUTO,  FUSED, false, false, PROCEED",
        "AUTO,  STOCK, true,  false, WAIT",
        "AUTO,  STOCK, true,  true,  PROCEED",
        "FUSED, STOCK, true,  true,  PROCEED",
        "STOCK, STOCK, true,  false, PROCEED",
        "STOCK, FUSED, false, true,  REOPEN"
    })
    void aRunWaitsForAWorkerThatMayStillPassAndThenKeepsItsKernels(
            Kernels run, Kernels offered, boolean fellBack, boolean allFellBack, KernelSetRule.Decision expected) {
        assertThat(KernelSetRule.decide(run, offered, fellBack, allFellBack)).isEqualTo(expected);
    }
}

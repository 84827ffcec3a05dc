package org.steelworks.core.run;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashSet;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.spec.TrainSpec.Kernels;

class KernelSetRuleTest {
    /** P passes the test of the fused kernels, and F fails it. Workers repeat their offers until one proceeds. */
    @ParameterizedTest
    @CsvSource({
        "P, 1, FUSED",
        "F, 1, STOCK",
        "PFF, 1, FUSED",
        "PPF, 2, FUSED",
        "PPF, 3, STOCK",
        "FFF, 1, STOCK",
        "PP, 8, FUSED",
        "PF, 8, STOCK"
    })
    void aNewRunTakesTheSameKernelsInEveryOrderOfOffers(String workers, int needed, Kernels expected) {
        for (int seed = 0; seed < 50; seed++) {
            Random random = new Random(seed);
            Set<Integer> offered = new HashSet<>();
            Kernels taken = null;
            for (int offer = 0; offer < 200 && taken == null; offer++) {
                int worker = random.nextInt(workers.length());
                offered.add(worker);
                int failed = (int)
                        offered.stream().filter(i -> workers.charAt(i) == 'F').count();
                boolean fellBack = workers.charAt(worker) == 'F';
                KernelSetRule.Tally tally = new KernelSetRule.Tally(
                        offered.size() - failed, failed, workers.length() - offered.size(), needed);
                if (KernelSetRule.first(fellBack, tally) == KernelSetRule.Decision.PROCEED) {
                    taken = fellBack ? Kernels.STOCK : Kernels.FUSED;
                }
            }
            assertThat(taken).as("seed %d", seed).isEqualTo(expected);
        }
    }

    @ParameterizedTest
    @CsvSource({"STOCK, FUSED, REOPEN", "STOCK, STOCK, PROCEED", "FUSED, STOCK, PROCEED", "AUTO, FUSED, PROCEED"})
    void onlyAWorkerThatCouldHaveTheRunsKernelsOpensTheRunAgain(
            Kernels run, Kernels offered, KernelSetRule.Decision expected) {
        assertThat(KernelSetRule.later(run, offered)).isEqualTo(expected);
    }
}

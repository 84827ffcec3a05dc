package org.steelworks.gpu.plan;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class GpuRoomRuleTest {
    private static final long GIB = 1L << 30;

    private static GpuRoomRule gpu(long total, long used, long own) {
        return new GpuRoomRule(total * GIB, used * GIB, own * GIB);
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource({
        "the job just fits, 50, 0, 30, false",
        "others leave too little, 51, 0, 30, true",
        "the node's own memory is available, 79, 79, 70, false",
        "only the others' part counts, 79, 20, 30, true",
        "an own process has freed memory between two readings, 10, 40, 80, false",
        "a job that needs everything tolerates a desktop, 1, 0, 99, false",
        "but no more than that, 2, 0, 99, true"
    })
    void shouldCountOnlyOtherPrograms(String name, long used, long own, long needed, boolean busy) {
        assertThat(gpu(80, used, own).busyReason("sft-0001", needed * GIB).isEmpty())
                .isEqualTo(!busy);
    }

    @Test
    void shouldSayHowMuchMustBeFree() {
        assertThat(gpu(80, 70, 10).busyReason("sft-0001", 30 * GIB).english())
                .isEqualTo(
                        "other programs use 60.00 GiB of the GPU's 80.00 GiB, and job sft-0001 needs 30.00 GiB free");
    }

    @Test
    void shouldWaitAfterAShortageUntilMoreIsFreeUnlessTheGpuWasIdle() {
        long needed = gpu(80, 40, 0).needAfterShortage();

        assertThat(gpu(80, 40, 0).busyReason("a", needed).isEmpty()).isFalse();
        assertThat(gpu(80, 39, 0).busyReason("a", needed).isEmpty()).isTrue();
        GpuRoomRule idle = gpu(80, 1, 0);
        assertThat(idle.busyReason("a", idle.needAfterShortage()).isEmpty()).isTrue();
    }

    /** The bf16 weights of 8 billion parameters alone take 15 GiB. */
    @Test
    void shouldNotLetARunWaitThatNoIdleGpuCouldHold() {
        TrainingFit run = GpuBudgetTest.trainingFit(512, null);

        assertThat(gpu(12, 6, 0).needOf(run)).isZero();
        assertThat(gpu(80, 6, 0).needOf(run)).isEqualTo(run.bytes() + GIB).isGreaterThan(15 * GIB);
    }
}

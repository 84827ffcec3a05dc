package org.steelworks.core.run;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.generation.Decision;
import org.steelworks.core.generation.StableStep;
import org.steelworks.core.run.machine.RunNotice;

class DataStallMonitorTest {
    private static final long SECOND_NS = 1_000_000_000L;

    private final List<RunNotice> events = new ArrayList<>();
    private final DataStallMonitor monitor = new DataStallMonitor(events::add);
    private long step;

    private StableStep recordStep(long waitNs) {
        step++;
        Decision decision =
                new Decision(step, true, step, 1, 1, 1, 1, new Digest128(1, 1), null, null, null, List.of());
        return monitor.record(new StableStep(decision, 10 * SECOND_NS, waitNs));
    }

    @Test
    void shouldRecordTheLongestWaitOfTheGeneration() {
        monitor.generation(2);
        monitor.recordWait(2, 1, 70);
        monitor.recordWait(2, 1, 30);
        monitor.recordWait(1, 1, 900);
        monitor.recordWait(2, 2, 10);
        assertThat(recordStep(50).blocksWaitNs()).isEqualTo(70);
        assertThat(recordStep(50).blocksWaitNs()).isEqualTo(50);
    }

    @Test
    void shouldRecordButNotJudgeTheWaitThatBeganBeforeATakeover() {
        monitor.generation(2);
        monitor.onDecided(1, 0);
        monitor.onDecided(2, 1);
        monitor.onDecided(2, 9);
        recordStep(0);
        assertThat(recordStep(10 * SECOND_NS).blocksWaitNs()).isEqualTo(10 * SECOND_NS);
        for (int i = 0; i < 5; i++) {
            recordStep(2 * SECOND_NS);
        }
        assertThat(events).extracting(RunNotice::step).containsExactly(7L);
    }

    @Test
    void shouldAlertOnceAndRecoverOnlyWellBelowTheLimit() {
        monitor.generation(1);
        monitor.onDecided(1, 0);
        recordStep(0);
        for (long percent : new long[] {9, 20, 30, 7, 4}) {
            for (int i = 0; i < 5; i++) {
                recordStep(percent * SECOND_NS / 10);
            }
        }
        assertThat(events)
                .extracting(RunNotice::type)
                .containsExactly(RunNotice.Type.DATA_SLOW, RunNotice.Type.DATA_STEADY);
        assertThat(events).extracting(RunNotice::step).containsExactly(11L, 26L);
        assertThat(events.get(0).reason()).contains("20 %");
    }
}

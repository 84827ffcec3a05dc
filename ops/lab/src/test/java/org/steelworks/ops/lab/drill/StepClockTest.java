package org.steelworks.ops.lab.drill;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StepClockTest {
    @TempDir
    private Path run;

    private void step(long step, int workers, double seconds) throws IOException {
        Files.writeString(
                run.resolve("metrics.jsonl"),
                "{\"step\":%d,\"generation\":%d,\"workers\":%d,\"seconds\":%s}\n"
                        .formatted(step, workers, workers, seconds),
                StandardOpenOption.CREATE,
                StandardOpenOption.APPEND);
    }

    @Test
    void shouldRecordWhenStepsAppear() throws IOException {
        StepClock clock = new StepClock(run);
        clock.poll(0);
        assertThat(clock.lastStep()).isZero();
        for (int i = 1; i <= 5; i++) {
            step(i, 2, 1);
            clock.poll(i);
        }
        // A fault stalls the run and prolongs the step in progress.
        step(6, 1, 7);
        clock.poll(12);
        for (int i = 7; i <= 10; i++) {
            step(i, 1, 2);
            clock.poll(12 + 2.0 * (i - 6));
        }

        assertThat(clock.firstStepTimeAfter(5)).isEqualTo(12);
        assertThat(clock.firstStepTimeAfter(20)).isNaN();
        assertThat(clock.lastStepTimeOf(1)).isEqualTo(20);
        assertThat(clock.lastStepTimeOf(2)).isEqualTo(5);
        assertThat(clock.lastStepTimeOf(3)).isNaN();
        assertThat(clock.lastStep()).isEqualTo(10);
        assertThat(clock.generation()).isEqualTo(1);
        assertThat(clock.countSteadyStepsAfter(7, 1)).isEqualTo(3);
        assertThat(clock.countSteadyStepsAfter(0, 2)).isZero();
    }

    @Test
    void aStepThatIsComputedAgainCountsOnce() throws IOException {
        StepClock clock = new StepClock(run);
        step(1, 1, 1);
        step(2, 1, 1);
        clock.poll(2);
        Files.writeString(run.resolve("metrics.jsonl"), "");
        step(1, 1, 1);
        clock.poll(3);
        step(2, 1, 1);
        step(3, 1, 1);
        clock.poll(5);

        assertThat(clock.steps()).extracting(StepClock.ObservedStep::step).containsExactly(1L, 2L, 3L);
    }
}

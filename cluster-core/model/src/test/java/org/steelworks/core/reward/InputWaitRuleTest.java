package org.steelworks.core.reward;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.reward.InputWait.State;
import org.steelworks.core.reward.ProgramThread.Activity;

class InputWaitRuleTest {
    private static final long LAUNCHED = 7;

    /** The first thread belongs to the launched process. Process 8 was started for a line. */
    @ParameterizedTest
    @CsvSource({
        "AWAITS_INPUT, 7, PASSIVE, true, false, WAITING",
        "AWAITS_INPUT, 7, RUNNING, true, false, BUSY",
        "AWAITS_INPUT, 7, SLEEPS, true, false, UNKNOWN",
        "WATCHES_INPUT, 7, PASSIVE, true, false, UNKNOWN",
        "PASSIVE, 7, READS_INPUT, true, true, UNKNOWN",
        "PASSIVE, 8, READS_INPUT, true, true, INPUT_TAKEN",
        "PASSIVE, 8, READS_INPUT, true, false, UNKNOWN",
        "PASSIVE, 7, SLEEPS, false, false, BUSY",
        "PASSIVE, 7, UNKNOWN, false, false, UNKNOWN",
        "PASSIVE, 7, UNKNOWN, true, false, BUSY"
    })
    void shouldCallAProgramWaitingOnlyIfAllThreadsRestAndALaunchedOneListens(
            Activity first,
            long secondPid,
            Activity second,
            boolean hasListened,
            boolean readsInMainThread,
            State expected) {
        List<ProgramThread> threads = List.of(
                new ProgramThread(Path.of("/proc/" + LAUNCHED + "/task/" + LAUNCHED), first),
                new ProgramThread(Path.of("/proc/" + secondPid + "/task/9"), second));

        assertThat(InputWaitRule.decide(
                        threads, new InputWaitRule.History(Set.of(LAUNCHED), hasListened, readsInMainThread)))
                .isEqualTo(expected);
    }
}

package org.steelworks.ops.node.process;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.steelworks.core.id.RunId;
import org.steelworks.core.testkit.Faults;

@Faults(23)
class OomKillTrackerTest {
    private static final RunId RUN = new RunId("pretrain-0001");

    @Test
    void shouldExcludeAWorkerFromARunAfterTwoOomKills() {
        OomKillTracker tracker = new OomKillTracker();

        assertThat(tracker.recordKill(RUN, 20_000).english()).isEmpty();
        assertThat(tracker.recordKill(RUN, 20_000).english())
                .contains("killed the worker 2 times because memory ran out");
        assertThat(tracker.recordKill(new RunId("pretrain-0002"), 20_000).english())
                .as("another run may need less memory")
                .isEmpty();
    }

    @Test
    void shouldNotRefuseAfterALongUptimeOrAKillOutsideARun() {
        OomKillTracker tracker = new OomKillTracker();

        assertThat(tracker.recordKill(RUN, 20_000).english()).isEmpty();
        assertThat(tracker.recordKill(null, 20_000).english()).isEmpty();
        assertThat(tracker.recordKill(RUN, 3_600_000).english()).isEmpty();
    }
}

package org.steelworks.ops.process;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.steelworks.core.id.RunId;
import org.steelworks.core.testkit.Faults;

@Faults(23)
class MemoryKillsTest {
    private static final RunId RUN = new RunId("pretrain-0001");

    @Test
    void shouldKeepAWorkerOutOfARunThatItWasKilledInTwice() {
        MemoryKills kills = new MemoryKills();

        assertThat(kills.refusal(RUN, 20_000)).isEmpty();
        assertThat(kills.refusal(RUN, 20_000)).contains("killed it 2 times for want of memory");
        assertThat(kills.refusal(new RunId("pretrain-0002"), 20_000))
                .as("another run may need less")
                .isEmpty();
    }

    @Test
    void shouldForgiveWhoeverLivedLongAndWhoeverWasInNoRun() {
        MemoryKills kills = new MemoryKills();

        assertThat(kills.refusal(RUN, 20_000)).isEmpty();
        assertThat(kills.refusal(null, 20_000)).isEmpty();
        assertThat(kills.refusal(RUN, 3_600_000)).isEmpty();
    }
}

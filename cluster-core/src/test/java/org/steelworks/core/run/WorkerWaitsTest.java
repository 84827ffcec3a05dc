package org.steelworks.core.run;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.steelworks.core.generation.Member;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

class WorkerWaitsTest {
    private static final long SECOND = 1_000_000_000L;
    private static final Member FIRST = new Member(new WorkerId("host", 0), 1);
    private static final Member SECOND_WORKER = new Member(new WorkerId("host", 1), 1);

    private final WorkerWaits waits = new WorkerWaits();

    @Test
    void shouldLogChangingReasonsTwiceAMinuteAndAlwaysShowTheNewest() {
        List<String> events = new ArrayList<>();
        for (int second = 0; second < 70; second++) {
            waits.onReport(FIRST, Reason.plain("attempt " + second), second * SECOND);
            waits.onReport(SECOND_WORKER, Reason.plain("full"), second * SECOND);
            waits.onTick(second * SECOND)
                    .ifPresent(event ->
                            events.add(event.worker() + " " + event.reason().english()));
        }

        assertThat(events).containsExactly("host/w0 attempt 0", "host/w0 attempt 30", "host/w0 attempt 60");
        assertThat(waits.reason()).isEqualTo(Reason.plain("attempt 69"));
    }

    @Test
    void shouldEndAWaitThatIsNotRepeated() {
        waits.onReport(FIRST, Reason.plain("full"), 0);
        assertThat(waits.onTick(0)).isPresent();

        assertThat(waits.onTick(4 * SECOND - 1)).isEmpty();
        assertThat(waits.onTick(4 * SECOND).orElseThrow().reason()).isEqualTo(ReasonCode.WAIT_ENDED.of());
        assertThat(waits.reason()).isEqualTo(Reason.NONE);
    }
}

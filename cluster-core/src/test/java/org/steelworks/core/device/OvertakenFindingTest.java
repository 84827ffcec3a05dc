package org.steelworks.core.device;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.steelworks.core.reason.Reason;

/** A finding reaches the record after clean audits that its device passed later. */
class OvertakenFindingTest {
    private static final String CARD = "GPU-1";
    private static final Finding FINDING = new Finding(CARD, "a/w0", "job", Reason.plain("wrong"), true, 100, 0, 0);

    private final DeviceRecord record = new DeviceRecord();

    @Test
    void shouldDoubtTheWorkSinceTheLastAuditBeforeTheFinding() {
        pass(LongStream.of(40, 150, 70));

        assertThat(record.onFinding(FINDING, false, List.of())).containsExactly(foundWithCleanMs(70));
    }

    @Test
    void shouldDoubtTheWorkSinceTheReadmissionOnceSixteenAuditsHaveFollowed() {
        record.apply(new DeviceEvent.Readmitted(CARD, 30));
        pass(LongStream.of(70));
        pass(LongStream.rangeClosed(101, 115));
        assertThat(record.onFinding(FINDING, false, List.of())).containsExactly(foundWithCleanMs(70));

        pass(LongStream.of(116));

        assertThat(record.onFinding(FINDING, false, List.of())).containsExactly(foundWithCleanMs(30));
    }

    private void pass(LongStream timesMs) {
        timesMs.forEach(atMs -> record.apply(new DeviceEvent.Audited(Map.of(CARD, atMs))));
    }

    private static DeviceEvent foundWithCleanMs(long cleanMs) {
        return new DeviceEvent.Found(FINDING.withTimes(cleanMs, 0));
    }
}

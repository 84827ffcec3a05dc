package org.steelworks.ops.jobs.prepare;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.steelworks.core.job.JobView;
import org.steelworks.core.reason.Reason;
import org.steelworks.data.clean.flow.PrepareProgress;

class PrepareEtaTest {
    private static final long SECOND = 1_000_000_000L;

    private static PrepareProgress progress(long bytes) {
        return new PrepareProgress(3, 9, bytes, 10_000_000, 1234, 1000, 3, Reason.NONE, Reason.NONE);
    }

    @Test
    void shouldMeasureThroughputSinceTheFirstReport() {
        PrepareEta eta = new PrepareEta();

        assertThat(eta.estimate(progress(4_000_000), 7 * SECOND).secondsLeft()).isNull();
        assertThat(eta.estimate(progress(4_000_000), 9 * SECOND).secondsLeft()).isNull();
        // at 1 MB per 4 s, the remaining 5 MB take 20 s
        assertThat(eta.estimate(progress(5_000_000), 11 * SECOND).secondsLeft()).isEqualTo(20.0);
        assertThat(eta.estimate(progress(10_000_000), 31 * SECOND).secondsLeft())
                .isEqualTo(0.0);
    }

    @Test
    void shouldFormatTheProgress() {
        assertThat(PrepareEta.progressMessage(new JobView.Cleaning(1_250_000, 10_000_000, 1234, 1000, 3, 61.0)))
                .hasToString("1.3 of 10.0 MB, 1,234 documents, 1,000 kept, 3 data nodes, 1:01 left");
        assertThat(PrepareEta.progressMessage(new JobView.Cleaning(0, 10_000_000, 0, 0, 1, null)))
                .hasToString("0.0 of 10.0 MB, 0 documents, 0 kept, 1 data node, time left not known yet");
    }
}

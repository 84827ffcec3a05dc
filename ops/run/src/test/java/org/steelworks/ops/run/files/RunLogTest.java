package org.steelworks.ops.run.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.id.RunId;
import org.steelworks.core.job.LeadingMetric;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.run.RunProgress;
import org.steelworks.core.run.machine.RunNotice;
import org.steelworks.core.testkit.Faults;
import org.steelworks.core.testkit.ManualClock;

class RunLogTest {
    private static final Instant NOW = Instant.parse("2026-03-01T10:00:00Z");
    private static final RunId RUN = new RunId("run-1");
    private static final String STEP_3 =
            "2026-03-01T10:00:00Z  step               step 3  loss 2.50000  lr 1.000e-03  grad 0.7500  900 tok/s  2 workers\n";

    @TempDir
    Path dir;

    private final Clock clock = Clock.fixed(NOW, ZoneOffset.UTC);

    private static RunObservation stepRecorded(long step) {
        return new RunObservation.StepRecorded(RUN, new RunProgress(step, 2.5, 1e-3, 0.75, 900, 2, 1, null));
    }

    private static RunObservation eventLogged(RunNotice.Type type, String worker, String reason, double seconds) {
        return new RunObservation.EventLogged(
                RUN, NOW, new RunNotice(type, 2, worker, 5, Reason.plain(reason), seconds));
    }

    private String text() throws Exception {
        return Files.readString(dir.resolve(RunLog.FILE));
    }

    @Test
    void shouldNameTheNodeOfAJobsEventOnce() throws Exception {
        RunLog log = new RunLog(dir, clock);
        log.accept(new RunObservation.JobNotice(RUN, NOW, "verified", "this node", Reason.plain("step 1")));
        log.accept(new RunObservation.JobNotice(RUN, NOW, "verified", "gpu-2:7355", Reason.plain("step 2")));

        assertThat(text().lines())
                .containsExactly(
                        "2026-03-01T10:00:00Z  verified           this node  step 1",
                        "2026-03-01T10:00:00Z  verified           node gpu-2:7355  step 2");
    }

    @Test
    void shouldFlushARateLimitedStepBeforeTheNextEvent() throws Exception {
        RunLog log = new RunLog(dir, clock);
        log.accept(stepRecorded(3));
        log.accept(stepRecorded(4));
        log.accept(stepRecorded(5));
        assertEquals(STEP_3, text(), "one step a second");
        log.accept(eventLogged(RunNotice.Type.RECOVERED, "node-1/w0", "a worker\nleft", 1.25));
        assertEquals(
                STEP_3
                        + STEP_3.replace("step 3", "step 5")
                        + "2026-03-01T10:00:00Z  recovered          generation 2  step 5  worker node-1/w0  after 1.25 s"
                        + "  a worker | left\n",
                text());
    }

    @Test
    @Faults(61)
    void stepsAreStillLoggedAfterTheClockIsSetBack() throws Exception {
        ManualClock now = new ManualClock(TimeUnit.DAYS.toNanos(20_000));
        RunLog log = new RunLog(dir, new Clock() {
            @Override
            public ZoneOffset getZone() {
                return ZoneOffset.UTC;
            }

            @Override
            public Clock withZone(ZoneId zone) {
                return this;
            }

            @Override
            public Instant instant() {
                return Instant.ofEpochMilli(now.time());
            }
        });
        log.accept(stepRecorded(3));
        now.advance(-1, TimeUnit.HOURS);
        log.accept(stepRecorded(4));
        assertEquals(2, text().lines().count());
    }

    @Test
    void aPartialLastLineIsTerminatedBeforeAppending() throws Exception {
        Files.writeString(dir.resolve(RunLog.FILE), "whole\ntorn");
        new RunLog(dir, clock).accept(stepRecorded(3));
        assertEquals("whole\ntorn\n" + STEP_3, text());
    }

    @Test
    void linesStayQueuedWhileWritesFail() throws Exception {
        Path missingDir = dir.resolve("later");
        RunLog log = new RunLog(missingDir, clock);
        log.accept(stepRecorded(3));
        Files.createDirectories(missingDir);
        log.accept(eventLogged(RunNotice.Type.ENDED, "", "done", Double.NaN));
        assertEquals(
                STEP_3 + "2026-03-01T10:00:00Z  ended              generation 2  step 5  done\n",
                Files.readString(missingDir.resolve(RunLog.FILE)));
    }

    @Test
    void shouldLogTheLeadingMetricBeforeTheLoss() {
        RunProgress step = new RunProgress(3, 0, 1e-3, 0.75, 900, 2, 1, new LeadingMetric("reward", 0.625));

        assertThat(RunLog.step(Instant.EPOCH, step)).contains("step 3  reward 0.6250  loss 0.00000");
    }
}

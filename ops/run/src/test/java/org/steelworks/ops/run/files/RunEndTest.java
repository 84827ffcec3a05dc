package org.steelworks.ops.run.files;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.ops.run.folder.FolderLock;

class RunEndTest {
    private static final String LEGACY_SUSPENDED_REASON =
            "its node ends; it goes on from here when it is started again";

    @TempDir
    private Path run;

    @Test
    void shouldDetectTheEndOfARunFromItsLastEvent() throws IOException {
        Instant now = Instant.now();
        assertThat(RunEnd.reason(run, now)).as("an empty folder").isPresent();
        appendEvent("generation", "a worker joined");
        assertThat(RunEnd.reason(run, now)).isEmpty();
        appendEvent("ended", "the last step is done");
        assertThat(RunEnd.reason(run, now)).contains("the last step is done");
        appendEvent("waiting", "it is given more steps");
        assertThat(RunEnd.reason(run, now)).isEmpty();
        appendEvent("failed", "the disk is full");
        Files.writeString(run.resolve("events.jsonl"), "{\"type\":\"wai", StandardOpenOption.APPEND);
        assertThat(RunEnd.reason(run, now)).contains("the disk is full");
    }

    @Test
    void anInterruptedRunCountsAsEndedAfterATimeout() throws IOException {
        appendEvent("checkpoint", "checkpoint published");
        Instant written = Files.getLastModifiedTime(run.resolve("events.jsonl")).toInstant();
        assertThat(RunEnd.reason(run, written.plus(Duration.ofMinutes(9)))).isEmpty();
        assertThat(RunEnd.reason(run, written.plus(Duration.ofMinutes(11))).orElseThrow())
                .startsWith("it was interrupted");

        appendEvent("ended", LEGACY_SUSPENDED_REASON);
        assertThat(RunEnd.reason(run, Instant.now())).isEmpty();
        assertThat(RunEnd.reason(run, Instant.now().plus(Duration.ofMinutes(11)))
                        .orElseThrow())
                .startsWith("its node shut down");

        Files.writeString(
                run.resolve("events.jsonl"),
                "{\"type\":\"ended\",\"reason\":\"any wording\",\"reason_code\":\"suspended\"}\n",
                StandardOpenOption.APPEND);
        assertThat(RunEnd.reason(run, Instant.now())).isEmpty();
    }

    @Test
    void shouldNotTimeOutWhileACoordinatorHoldsTheLock() throws IOException {
        appendEvent("generation", "a worker joined");
        Instant nextDay = Instant.now().plus(Duration.ofDays(1));
        FolderLock coordinator = FolderLock.acquire(run, 1, 0);
        assertThat(RunEnd.reason(run, nextDay)).isEmpty();
        coordinator.close();
        assertThat(RunEnd.reason(run, nextDay)).isPresent();
        FolderLock.acquireUnfenced(run).close();
    }

    private void appendEvent(String type, String reason) throws IOException {
        Files.writeString(
                run.resolve("events.jsonl"),
                "{\"time\":\"2026-01-02T03:04:05Z\",\"type\":\"" + type + "\",\"reason\":\"" + reason + "\"}\n",
                StandardOpenOption.CREATE,
                StandardOpenOption.APPEND);
    }
}

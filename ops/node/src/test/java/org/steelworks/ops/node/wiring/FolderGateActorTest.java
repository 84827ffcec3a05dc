package org.steelworks.ops.node.wiring;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.Closeable;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.FishingOutcomes;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.id.JobId;
import org.steelworks.core.job.RunRequest;
import org.steelworks.core.job.RunUpdate;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.recipe.Overrides;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.recipe.RecipeReader;
import org.steelworks.core.testkit.ActorKits;
import org.steelworks.ops.run.folder.FolderLock;

class FolderGateActorTest {
    private static final Duration DEADLINE = Duration.ofSeconds(30);

    @TempDir
    Path dir;

    private final ActorTestKit kit = ActorKits.create();
    private final TestProbe<RunUpdate> updates = kit.createTestProbe(RunUpdate.class);

    @AfterEach
    void stop() {
        kit.shutdownTestKit();
    }

    /** Starts a run that finishes at once. */
    private void start(long fence, Duration limit) throws Exception {
        Files.createDirectory(dir.resolve("raw"));
        Recipe recipe = new RecipeReader(path -> {
                    throw new IllegalArgumentException("a cleaning has no model");
                })
                .read("kind: prepare\nprepare:\n  in: [raw]\n", "recipe.yaml", dir, Overrides.none());
        RunRequest request = new RunRequest(
                new JobId("prepare-0001"), recipe, dir, true, 0, fence, updates.getRef(), null, false, false);
        kit.spawn(FolderGate.before(request, limit, () -> {
            updates.getRef().tell(new RunUpdate.Finished(1));
            return Behaviors.ignore();
        }));
    }

    private <T extends RunUpdate> T await(Class<T> type) {
        List<RunUpdate> seen = updates.fishForMessage(
                DEADLINE,
                update -> type.isInstance(update) ? FishingOutcomes.complete() : FishingOutcomes.continueAndIgnore());
        return type.cast(seen.get(0));
    }

    @Test
    void shouldNameTheHolderOfTheLockAndContinueOnceItIsFree() throws Exception {
        Closeable lock = FolderLock.acquireUnfenced(dir);
        start(1, FolderGate.LIMIT);
        assertThat(await(RunUpdate.Waiting.class).cause().english())
                .contains(
                        "waits for the lock",
                        "process " + ProcessHandle.current().pid());

        lock.close();

        assertThat(await(RunUpdate.Waiting.class).cause()).isEqualTo(Reason.NONE);
        await(RunUpdate.Finished.class);
    }

    @Test
    void shouldFailAJobWhoseFolderStaysLocked() throws Exception {
        try (Closeable _ = FolderLock.acquireUnfenced(dir)) {
            start(1, Duration.ofMillis(300));

            assertThat(await(RunUpdate.Failed.class).cause().english())
                    .contains("process " + ProcessHandle.current().pid(), "steel resume prepare-0001");
        }
    }

    @Test
    void shouldReportTheFencingNumberOfALaterScheduler() throws Exception {
        Files.writeString(dir.resolve(FolderLock.FILE), "00000000000000000007\n");

        start(6, FolderGate.LIMIT);

        assertThat(updates.receiveMessage(DEADLINE)).isEqualTo(new RunUpdate.Fenced(7));
    }
}

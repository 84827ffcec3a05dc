package org.steelworks.core.job.journal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.zip.GZIPInputStream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.assertj.core.groups.Tuple;
import org.jspecify.annotations.NullUnmarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.database.JournalSchema;
import org.steelworks.core.id.JobId;
import org.steelworks.core.job.Job;
import org.steelworks.core.job.JobSettings;
import org.steelworks.core.job.JobState;
import org.steelworks.core.job.JobTable;
import org.steelworks.core.testkit.ActorKits;

/** Checks that a journal from the released build, which contains every event type of that build, is fully restored. */
@NullUnmarked
class ReleasedJournalActorTest {
    @TempDir
    Path folder;

    @Test
    void shouldRestoreEveryJob() throws Exception {
        try (InputStream compressed = getClass().getResourceAsStream("/released/journal.mv.db.gz");
                InputStream file = new GZIPInputStream(compressed)) {
            Files.copy(file, folder.resolve("journal.mv.db"));
        }
        Config root = ConfigFactory.load();
        JobSettings settings = JobSettings.from(root, folder);
        JournalSchema.ensure(settings.database());
        ActorTestKit kit = ActorKits.create("jobs", settings.pekkoConfig().withFallback(root));
        try {
            TestProbe<JobJournal.Reply> owner = kit.createTestProbe(JobJournal.Reply.class);
            kit.spawn(JobJournal.create(
                    new JobJournal.OpenOptions(null, List.of(), Long.MAX_VALUE, ""),
                    owner.getRef(),
                    Clock.systemUTC()));

            JobTable table = ((JobJournal.Opened) owner.receiveMessage(Duration.ofSeconds(20))).table();

            assertThat(table.fence())
                    .as("two schedulers wrote it, this is the third")
                    .isEqualTo(3);
            assertThat(table.fencedEvents()).isZero();
            assertThat(table.all())
                    .extracting(Job::id, Job::name, Job::state, Job::step, Job::steps, Job::priority, Job::maxWorkers)
                    .containsExactly(
                            job("pretrain-0001", "first", JobState.STOPPED, 5, 20, 0, 3),
                            job("pretrain-0002", "pretrain-0002", JobState.SUCCEEDED, 20, 20, 0, 8),
                            job("prepare-0003", "texts", JobState.STOPPED, 1, 4, 4, 0),
                            job("pretrain-0004", "pretrain-0004", JobState.STARTING, 0, 20, 2, 8),
                            job("pretrain-0005", "pretrain-0005", JobState.QUEUED, 0, 20, 7, 1));
            assertThat(table.all())
                    .filteredOn(job -> job.state() == JobState.QUEUED)
                    .isNotEmpty()
                    .noneMatch(Job::hasAutoKeys)
                    .noneMatch(job -> job.arithmetic().tempersLogProbs());
            Job first = table.find(new JobId("pretrain-0001"));
            assertThat(first.dir()).isEqualTo("/tmp/steel-released/moved");
            assertThat(first.newChapter()).isFalse();
            assertThat(first.recipe()).contains("kind: pretrain");
            assertThat(table.submission("three").job().value()).isEqualTo("prepare-0003");
            assertThat(table.nextId("pretrain", id -> false).value()).isEqualTo("pretrain-0006");
        } finally {
            kit.shutdownTestKit();
        }
    }

    private static Tuple job(
            String id, String name, JobState state, long step, long steps, int priority, int maxWorkers) {
        return tuple(new JobId(id), name, state, step, steps, priority, maxWorkers);
    }
}

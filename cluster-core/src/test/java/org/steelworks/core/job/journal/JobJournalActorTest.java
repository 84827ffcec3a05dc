package org.steelworks.core.job.journal;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.database.JournalSchema;
import org.steelworks.core.job.JobEvent;
import org.steelworks.core.job.JobRecord;
import org.steelworks.core.job.JobSettings;
import org.steelworks.core.job.JobTable;
import org.steelworks.core.job.TestJob;
import org.steelworks.core.testkit.ActorKits;

class JobJournalActorTest {
    private static final Duration DEADLINE = Duration.ofSeconds(40);
    private static final JobJournal.OpenOptions OPTIONS =
            new JobJournal.OpenOptions(null, List.of(), Long.MAX_VALUE, "node");

    /** The report makes the scheduler write the snapshots that remove the job's events. */
    @Test
    void shouldReportADeletionThatWasRecoveredFromAWitness(@TempDir Path folder) {
        JobTable witness = new JobTable();
        String job = new TestJob("sft-0001").submitTo(witness).value();
        witness.apply(new JobEvent.Deleted(witness.fence(), 2, job, false, List.of()));
        JobRecord deleted = witness.record(job);
        JobSettings settings = JobSettings.from(ConfigFactory.load(), folder);
        JournalSchema.ensure(settings.database());
        ActorTestKit kit = ActorKits.create("journal", settings.pekkoConfig().withFallback(ConfigFactory.load()));
        try {
            TestProbe<JobJournal.Reply> replies = kit.createTestProbe();
            ActorRef<JobJournal.Command> first =
                    kit.spawn(JobJournal.create(OPTIONS, replies.getRef(), Clock.systemUTC()));
            JobJournal.Opened empty = replies.expectMessageClass(JobJournal.Opened.class, DEADLINE);
            assertThat(empty.hasDeletion()).isFalse();
            first.tell(new JobJournal.Persist(
                    List.of(new JobEvent.Recovered(empty.table().fence(), 3, List.of(deleted), null, 0, null)), null));
            replies.expectMessageClass(JobJournal.Persisted.class, DEADLINE);
            kit.stop(first, DEADLINE);

            kit.spawn(JobJournal.create(OPTIONS, replies.getRef(), Clock.systemUTC()));

            assertThat(replies.expectMessageClass(JobJournal.Opened.class, DEADLINE)
                            .hasDeletion())
                    .isTrue();
        } finally {
            kit.shutdownTestKit();
        }
    }
}

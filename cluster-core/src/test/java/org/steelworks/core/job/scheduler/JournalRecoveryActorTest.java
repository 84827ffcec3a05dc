package org.steelworks.core.job.scheduler;

import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.steelworks.core.job.scheduler.SchedulerFixture.DEADLINE;

import com.typesafe.config.ConfigFactory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.jspecify.annotations.NullUnmarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.alert.Acknowledgement;
import org.steelworks.core.database.Database;
import org.steelworks.core.database.JournalRows;
import org.steelworks.core.database.JournalSchema;
import org.steelworks.core.id.JobId;
import org.steelworks.core.job.JobAnswer;
import org.steelworks.core.job.JobEvent;
import org.steelworks.core.job.JobScheduler;
import org.steelworks.core.job.JobSettings;
import org.steelworks.core.job.JobState;
import org.steelworks.core.job.JobView;
import org.steelworks.core.job.RunRequest;
import org.steelworks.core.job.RunUpdate;
import org.steelworks.core.job.SchedulerNotice;
import org.steelworks.core.witness.Fact;
import org.steelworks.core.witness.FactFolder;
import org.steelworks.core.witness.JobFolders;
import org.steelworks.core.witness.JournalSite;
import org.steelworks.core.witness.Recovery;
import org.steelworks.core.witness.Witness;
import org.steelworks.core.witness.WitnessLink;

/** Replaces the H2 file of a scheduler by an older, an empty or a damaged one. */
@NullUnmarked
class JournalRecoveryActorTest {
    private static final JobId FIRST = new JobId("prepare-0001");
    private static final JobId SECOND = new JobId("prepare-0002");

    /** A witness is written after the journal. This delay for each fact exposes a test that does not wait for it. */
    private static final Witness.Listener SLOW_DISK =
            fact -> LockSupport.parkNanos(Duration.ofMillis(150).toNanos());

    @TempDir
    Path folder;

    private volatile boolean witnessIsUp = true;

    private Database database() {
        return JobSettings.from(ConfigFactory.load(), folder).database();
    }

    private SchedulerFixture start() throws IOException {
        return new SchedulerFixture(ConfigFactory.load(), folder, "jobs", this::site);
    }

    private JournalSite site(ActorTestKit kit) {
        WitnessLink.Address witness = new WitnessLink.Address(
                "witness", "node-1", kit.spawn(Witness.create(FactFolder.in(folder), () -> "", SLOW_DISK)));
        return new JournalSite() {
            @Override
            public List<WitnessLink.Address> witnesses() {
                return witnessIsUp ? List.of(witness) : List.of();
            }

            @Override
            public JobFolders jobFolders() throws IOException {
                return JobFolders.read(folder.resolve("jobs"), "ours");
            }

            @Override
            public void prune(long snapshot, Set<String> deletedJobs) throws SQLException {
                JournalRows.prune(database(), snapshot, JobEvent.SchedulerStarted.class, deletedJobs);
            }
        };
    }

    private static JobId submit(SchedulerFixture scheduler, String key) {
        return ((JobAnswer.Accepted) scheduler.submit(key)).job().id();
    }

    private static void complete(SchedulerFixture scheduler, String key) {
        JobId id = submit(scheduler, key);
        scheduler.awaitLaunch().replyTo().tell(new RunUpdate.Finished(4));
        await().atMost(DEADLINE).until(() -> scheduler.state(id) == JobState.SUCCEEDED);
    }

    private static List<JobId> jobs(SchedulerFixture scheduler) {
        return ((JobAnswer.Listed) scheduler.ask(replyTo -> new JobScheduler.ListJobs(null, 10, replyTo)))
                .jobs().stream().map(JobView::id).toList();
    }

    private static String recovery(SchedulerFixture scheduler) {
        return scheduler
                .awaitNotice(notice -> notice.journal().recovery() != null)
                .journal()
                .recovery()
                .reason()
                .english();
    }

    /** Leaves a database with the first job, and a witness that has seen its deletion and a running second job. */
    private long goBack() throws IOException {
        try (SchedulerFixture scheduler = start()) {
            complete(scheduler, "first");
        }
        Path dump = Files.copy(folder.resolve("journal.mv.db"), folder.resolve("dump"));
        long fence;
        try (SchedulerFixture scheduler = start()) {
            scheduler.ask(replyTo -> new JobScheduler.Delete(FIRST, false, replyTo));
            submit(scheduler, "second");
            fence = scheduler.awaitLaunch().fence();
            await().atMost(DEADLINE).until(() -> FactFolder.in(folder).version(SECOND.value()) > 0);
        }
        Files.copy(dump, folder.resolve("journal.mv.db"), REPLACE_EXISTING);
        return fence;
    }

    @Test
    void shouldRecoverWhatAnOlderDatabaseLacks() throws IOException {
        long usedFence = goBack();

        try (SchedulerFixture scheduler = start()) {
            RunRequest run = scheduler.awaitLaunch();
            assertThat(run.job()).isEqualTo(SECOND);
            assertThat(run.fence()).isGreaterThan(usedFence);
            assertThat(jobs(scheduler)).containsExactly(SECOND);
            assertThat(submit(scheduler, "second")).as("a repeated request").isEqualTo(SECOND);
            assertThat(submit(scheduler, "third").value()).isEqualTo("prepare-0003");
            assertThat(recovery(scheduler)).contains("recovered jobs: prepare-0002", "deleted again: prepare-0001");
        }
    }

    @Test
    void shouldRecoverFromAWitnessThatReturnsLater() throws IOException {
        goBack();
        witnessIsUp = false;

        try (SchedulerFixture scheduler = start()) {
            scheduler.awaitNotice(SchedulerNotice::accepting);
            witnessIsUp = true;

            assertThat(scheduler.awaitLaunch().job()).isEqualTo(SECOND);
            assertThat(jobs(scheduler)).containsExactly(SECOND);
        }
    }

    @Test
    void shouldFillAnEmptyDatabase() throws IOException {
        goBack();
        Files.delete(folder.resolve("journal.mv.db"));

        try (SchedulerFixture scheduler = start()) {
            assertThat(scheduler.awaitLaunch().job()).isEqualTo(SECOND);
            assertThat(jobs(scheduler)).containsExactly(SECOND);
        }
    }

    @Test
    void shouldSkipIdsIfOnlyFoldersRemain() throws IOException {
        Files.createDirectories(folder.resolve("jobs/sft-0007"));
        JobFolders.note(folder.resolve("jobs"), "ours", new Fact("sft-0007", 1, ""));

        try (SchedulerFixture scheduler = start()) {
            assertThat(submit(scheduler, "next").value()).isEqualTo("prepare-1008");
            assertThat(recovery(scheduler)).contains("these folders have no job: sft-0007");
        }
    }

    @Test
    void shouldOnlyAvoidTheNamesOfStrangersFolders() throws IOException {
        Path jobs = Files.createDirectories(folder.resolve("jobs/pretrain-20250131"))
                .getParent();
        Files.createDirectory(jobs.resolve("prepare-0001"));
        Files.createFile(jobs.resolve("prepare-0002"));
        Files.createSymbolicLink(jobs.resolve("prepare-0003"), jobs.resolve("gone"));

        try (SchedulerFixture scheduler = start()) {
            assertThat(submit(scheduler, "next").value()).isEqualTo("prepare-0004");
            assertThat(scheduler
                            .awaitNotice(notice -> notice.devices() != null)
                            .journal()
                            .recovery())
                    .isNull();
        }
    }

    @Test
    void shouldTellARestoredClusterFromARestoredNode() throws IOException {
        Path peer = Files.createDirectory(folder.resolve("peer"));
        Function<ActorTestKit, JournalSite> withPeer = kit -> {
            List<WitnessLink.Address> both = List.of(
                    site(kit).witnesses().get(0),
                    new WitnessLink.Address(
                            "peer",
                            "node-2",
                            kit.spawn(Witness.create(FactFolder.in(peer), () -> "", Witness.Listener.NONE))));
            return new JournalSite() {
                @Override
                public String nodeName() {
                    return "node-1";
                }

                @Override
                public List<WitnessLink.Address> witnesses() {
                    return both;
                }
            };
        };
        try (SchedulerFixture scheduler = new SchedulerFixture(ConfigFactory.load(), folder, "jobs", withPeer)) {
            complete(scheduler, "first");
            await().atMost(DEADLINE).until(() -> FactFolder.in(peer).version(Fact.MARK) > 0);
        }

        FactFolder.in(folder).write(Fact.of(Fact.RESTORED, 2000, 1000));
        assertThat(outcome(withPeer, 1000)).isEqualTo(Recovery.Outcome.NODE_RESTORED);

        FactFolder.in(folder).write(Fact.of(Fact.RESTORED, 4000, 3000));
        FactFolder.in(peer).write(Fact.of(Fact.RESTORED, 4001, 3000));
        assertThat(outcome(withPeer, 3000)).isEqualTo(Recovery.Outcome.BACKUP_RESTORED);
    }

    private Recovery.Outcome outcome(Function<ActorTestKit, JournalSite> site, long backupMs) throws IOException {
        try (SchedulerFixture scheduler = new SchedulerFixture(ConfigFactory.load(), folder, "jobs", site)) {
            Recovery found = scheduler
                    .awaitNotice(notice -> notice.devices() != null)
                    .journal()
                    .recovery();
            assertThat(found.reason().english()).contains(Recovery.time(backupMs));
            return found.outcome();
        }
    }

    @Test
    void shouldKeepAcknowledgementsInSnapshotsAndEvents() throws IOException {
        Acknowledgement early = new Acknowledgement("a", "ada", 1);
        Acknowledgement undone = new Acknowledgement("b", "ada", 2);
        Acknowledgement late = new Acknowledgement("c", "bob", 3);
        try (SchedulerFixture scheduler = start()) {
            scheduler.ask(replyTo -> new JobScheduler.Acknowledge(List.of(early, undone), List.of(), replyTo));
            complete(scheduler, "first");
            scheduler.ask(replyTo -> new JobScheduler.Delete(FIRST, false, replyTo));
            await().atMost(DEADLINE)
                    .until(() -> count("\"event_journal\" WHERE \"event_ser_manifest\" LIKE '%Acknowledged'") == 0);
            List<Acknowledgement> ended = List.of(undone, new Acknowledgement("a", "an earlier one", 0));
            assertThat(scheduler.ask(replyTo -> new JobScheduler.Acknowledge(List.of(late), ended, replyTo)))
                    .isInstanceOf(JobAnswer.Acceptable.class);
        }

        try (SchedulerFixture scheduler = start()) {
            assertThat(scheduler
                            .awaitNotice(notice -> notice.acknowledgements() != null)
                            .acknowledgements())
                    .containsExactly(early, late);
        }
    }

    @Test
    void shouldRefuseTheDatabaseOfAnotherCluster() throws IOException {
        Path other = Files.createDirectory(folder.resolve("other"));
        JournalSchema.ensure(JobSettings.from(ConfigFactory.load(), other).database());
        JournalSchema.ensure(database());
        Files.copy(other.resolve("journal.mv.db"), folder.resolve("journal.mv.db"), REPLACE_EXISTING);

        assertThatThrownBy(this::start).hasMessageContaining("belongs to another cluster than the folder " + folder);
    }

    @Test
    void shouldDropTheEventsOfADeletedJobAndSurviveADamagedSnapshot() throws Exception {
        witnessIsUp = false;
        try (SchedulerFixture scheduler = start()) {
            complete(scheduler, "first");
            complete(scheduler, "second");
            scheduler.ask(replyTo -> new JobScheduler.Delete(FIRST, false, replyTo));
            await().atMost(DEADLINE)
                    .until(() -> count("\"event_journal\" WHERE \"event_ser_manifest\" LIKE '%Submitted'") == 0);
            assertThat(count("\"snapshot\"")).isEqualTo(2);
            complete(scheduler, "third");
        }
        try (Connection connection = database().connect();
                Statement statement = connection.createStatement()) {
            statement.executeUpdate("UPDATE \"snapshot\" SET \"snapshot_payload\" = X'1f8b0800' WHERE"
                    + " \"sequence_number\" = (SELECT MAX(\"sequence_number\") FROM \"snapshot\")");
        }

        try (SchedulerFixture scheduler = start()) {
            JobId fourth = submit(scheduler, "fourth");

            assertThat(fourth.value()).isEqualTo("prepare-0004");
            assertThat(jobs(scheduler)).containsExactlyInAnyOrder(SECOND, new JobId("prepare-0003"), fourth);
            assertThat(scheduler.state(SECOND)).isEqualTo(JobState.SUCCEEDED);
        }
    }

    private long count(String rows) throws SQLException {
        try (Connection connection = database().connect();
                Statement statement = connection.createStatement();
                ResultSet result = statement.executeQuery("SELECT COUNT(*) FROM " + rows)) {
            return result.next() ? result.getLong(1) : 0;
        }
    }
}

package org.steelworks.core.job.scheduler;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.nio.file.Path;
import java.util.Map;
import org.awaitility.Awaitility;
import org.jspecify.annotations.NullUnmarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.database.JournalReserve;
import org.steelworks.core.job.JobAnswer;
import org.steelworks.core.job.JobState;
import org.steelworks.core.job.RunRequest;
import org.steelworks.core.job.RunUpdate;

/** Tests an H2 journal whose disk is temporarily full. */
@NullUnmarked
class FullDiskActorTest {
    @TempDir
    Path folder;

    @BeforeEach
    void mount() {
        FullDiskFileSystem.mount();
    }

    @AfterEach
    void clearDiskFull() {
        FullDiskFileSystem.FULL.set(false);
    }

    private String databaseName() {
        return FullDiskFileSystem.SCHEME + ":" + folder.resolve("journal");
    }

    private static Config config(String databaseName) {
        String url = "jdbc:h2:" + databaseName + ";DATABASE_TO_UPPER=false;WRITE_DELAY=0;DB_CLOSE_ON_EXIT=FALSE";
        return ConfigFactory.parseMap(Map.of("steel.jobs.database.url", url)).withFallback(ConfigFactory.load());
    }

    @Test
    void shouldWriteIntoTheReserve() throws Exception {
        try (SchedulerFixture jobs = new SchedulerFixture(config(JournalReserve.protect(databaseName())), folder)) {
            jobs.submit("one");
            FullDiskFileSystem.FULL.set(true);

            for (int i = 0; i < 10; i++) {
                assertThat(jobs.submit("job-" + i)).isInstanceOf(JobAnswer.Accepted.class);
            }
            assertThat(folder).isDirectoryNotContaining("glob:**.reserve");
        }
        FullDiskFileSystem.FULL.set(false);
        try (SchedulerFixture restarted = new SchedulerFixture(ConfigFactory.load(), folder)) {
            assertThat(((JobAnswer.Accepted) restarted.submit("job-9")).created())
                    .isFalse();
        }
    }

    @Test
    void shouldKeepExistingJobsAndAcceptNewOnesOnceThereIsSpace() throws Exception {
        Config root = config(databaseName());
        try (SchedulerFixture jobs = new SchedulerFixture(root, folder)) {
            jobs.submit("one");
            RunRequest run = jobs.awaitLaunch();

            FullDiskFileSystem.FULL.set(true);
            JobAnswer refused = jobs.submit("two");
            run.replyTo().tell(new RunUpdate.Finished(4));
            FullDiskFileSystem.FULL.set(false);

            assertThat(((JobAnswer.Refused) refused).cause()).isEqualTo(JobAnswer.Cause.UNAVAILABLE);
            assertThat(((JobAnswer.Refused) refused).reason()).contains("No space left");
            Awaitility.await()
                    .atMost(SchedulerFixture.DEADLINE)
                    .until(() -> jobs.state(run.job()) == JobState.SUCCEEDED);
            assertThat(((JobAnswer.Accepted) jobs.submit("two")).created()).isTrue();
            assertThat(jobs.awaitLaunch().job()).isNotEqualTo(run.job());
        }
        try (SchedulerFixture restarted = new SchedulerFixture(root, folder)) {
            assertThat(((JobAnswer.Accepted) restarted.submit("one")).created()).isFalse();
            assertThat(((JobAnswer.Accepted) restarted.submit("two")).created()).isFalse();
        }
    }
}

package org.steelworks.core.job;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.nio.file.Path;
import java.util.Map;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests an H2 journal whose disk is temporarily full. */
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

    @Test
    void shouldKeepExistingJobsAndAcceptNewOnesOnceThereIsSpace() throws Exception {
        Config root = ConfigFactory.parseMap(Map.of(
                        "steel.jobs.database.url",
                        "jdbc:h2:" + FullDiskFileSystem.SCHEME + ":" + folder.resolve("journal")
                                + ";DATABASE_TO_UPPER=false;WRITE_DELAY=0;DB_CLOSE_ON_EXIT=FALSE"))
                .withFallback(ConfigFactory.load());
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

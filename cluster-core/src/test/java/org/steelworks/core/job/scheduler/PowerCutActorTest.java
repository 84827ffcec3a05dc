package org.steelworks.core.job.scheduler;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import org.awaitility.Awaitility;
import org.jspecify.annotations.NullUnmarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.database.JournalReserve;
import org.steelworks.core.io.Disk;
import org.steelworks.core.job.JobAnswer;
import org.steelworks.core.job.JobSettings;

/** Checks that the default journal keeps what it has acknowledged, and that a lost job's folder is not used again. */
@NullUnmarked
class PowerCutActorTest {
    private static final int WRITERS = 16;

    @TempDir
    Path folder;

    /** The default URL, on a file system that can lose power. */
    private String url() {
        PowerCutFileSystem.mount();
        return JobSettings.from(ConfigFactory.load(), folder)
                .database()
                .url()
                .replace(JournalReserve.SCHEME + ":", JournalReserve.SCHEME + ":" + PowerCutFileSystem.SCHEME + ":");
    }

    private static String id(JobAnswer answer) {
        return ((JobAnswer.Accepted) answer).job().id().value();
    }

    @Test
    void shouldKeepAnAcceptedJob() throws IOException {
        Config root =
                ConfigFactory.parseMap(Map.of("steel.jobs.database.url", url())).withFallback(ConfigFactory.load());
        byte[] disk;
        try (SchedulerFixture jobs = new SchedulerFixture(root, folder)) {
            jobs.submit("one");
            jobs.submit("two");
            disk = PowerCutFileSystem.afterPowerCut();
        }
        Files.write(folder.resolve("journal.mv.db"), disk);

        try (SchedulerFixture restarted = new SchedulerFixture(ConfigFactory.load(), folder)) {
            assertThat(id(restarted.submit("three"))).isEqualTo("prepare-0003");
            assertThat(id(restarted.submit("two"))).isEqualTo("prepare-0002");
        }
    }

    @Test
    void shouldSkipTheIdsOfExistingFolders() throws IOException {
        Files.createDirectories(folder.resolve("jobs/prepare-0001"));
        Files.createSymbolicLink(folder.resolve("jobs/prepare-0002"), folder.resolve("unmounted"));
        try (SchedulerFixture jobs = new SchedulerFixture(ConfigFactory.load(), folder)) {
            assertThat(id(jobs.submit("one"))).isEqualTo("prepare-0003");
        }
        Disk.delete(folder.resolve("jobs"));

        try (SchedulerFixture restarted = new SchedulerFixture(ConfigFactory.load(), folder)) {
            assertThat(id(restarted.submit("two"))).isEqualTo("prepare-0004");
        }
    }

    @Test
    void concurrentCommitsShareAFlush() throws Exception {
        String url = url();
        List<Connection> connections = new ArrayList<>();
        try (Connection first = DriverManager.getConnection(url);
                Statement statement = first.createStatement()) {
            statement.execute("CREATE TABLE writes (writer INT PRIMARY KEY)");
            List<FutureTask<Integer>> commits = new ArrayList<>();
            for (int writer = 0; writer < WRITERS; writer++) {
                connections.add(DriverManager.getConnection(url));
                PreparedStatement insert =
                        connections.get(writer).prepareStatement("INSERT INTO writes VALUES (" + writer + ")");
                commits.add(new FutureTask<>(insert::executeUpdate));
            }
            int before = PowerCutFileSystem.FLUSHES.get();
            PowerCutFileSystem.DISK.lock();
            try {
                for (FutureTask<Integer> commit : commits) {
                    Thread writer = new Thread(commit);
                    writer.start();
                    Awaitility.await()
                            .pollInterval(Duration.ofMillis(5))
                            .atMost(SchedulerFixture.DEADLINE)
                            .until(() -> commit.isDone() || writer.getState() == Thread.State.WAITING);
                }
                assertThat(commits).as("no commit returns before its flush").noneMatch(FutureTask::isDone);
            } finally {
                PowerCutFileSystem.DISK.unlock();
            }
            for (FutureTask<Integer> commit : commits) {
                assertThat(commit.get()).isEqualTo(1);
            }

            // One write has the first commit, and one has the others. H2 may write its header after each.
            assertThat(PowerCutFileSystem.FLUSHES.get() - before).isBetween(2, 4);
        } finally {
            for (Connection connection : connections) {
                connection.close();
            }
        }
    }

    @Test
    void anInterruptedWriterLeavesTheDatabaseOpen() throws Exception {
        try (Connection connection = DriverManager.getConnection(url());
                Statement statement = connection.createStatement()) {
            statement.execute("CREATE TABLE writes (writer INT)");
            Thread.currentThread().interrupt();
            try {
                statement.execute("INSERT INTO writes VALUES (1)");
            } finally {
                Thread.interrupted();
            }

            assertThat(statement.executeUpdate("DELETE FROM writes")).isEqualTo(1);
        }
    }
}

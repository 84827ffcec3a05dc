package org.steelworks.core.job;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CyclicBarrier;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.database.Database;
import org.steelworks.core.database.JournalSchema;
import org.steelworks.core.testkit.Faults;

/** Tests the journal against a real PostgreSQL server, including outages. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("needs-postgresql")
class PostgresSystemTest {
    @TempDir
    Path folder;

    private PostgresServer server;

    @BeforeAll
    void start() throws Exception {
        server = PostgresServer.start();
    }

    @AfterAll
    void stop() throws Exception {
        if (server != null) {
            server.close();
        }
    }

    private void executeSql(String sql) throws SQLException {
        try (Connection connection = server.connect();
                Statement jdbcStatement = connection.createStatement()) {
            jdbcStatement.execute(sql);
        }
    }

    private Config config(String url) {
        return ConfigFactory.parseMap(PostgresServer.settings(url)).withFallback(ConfigFactory.load());
    }

    private Database database(String url) {
        return JobSettings.from(config(url), folder).database();
    }

    private int countTables(String schema) throws SQLException {
        try (Connection connection = server.connect();
                Statement statement = connection.createStatement();
                ResultSet count = statement.executeQuery(
                        "SELECT count(*) FROM information_schema.tables WHERE table_schema = '" + schema + "'")) {
            count.next();
            return count.getInt(1);
        }
    }

    @Test
    void shouldCreateTheTablesOnceForNodesThatStartTogether() throws Exception {
        executeSql("CREATE DATABASE together");
        Database database = database(server.url().replace("/postgres", "/together"));
        int nodes = 6;
        CyclicBarrier barrier = new CyclicBarrier(nodes);
        List<CompletableFuture<Void>> starts = new ArrayList<>();
        for (int node = 0; node < nodes; node++) {
            starts.add(CompletableFuture.runAsync(
                    () -> {
                        try {
                            barrier.await();
                        } catch (Exception e) {
                            throw new IllegalStateException(e);
                        }
                        JournalSchema.ensure(database);
                    },
                    command -> new Thread(command).start()));
        }

        CompletableFuture.allOf(starts.toArray(CompletableFuture[]::new)).join();
    }

    @Test
    void shouldCreateMissingTablesInTheSchemaFromTheUrl() throws Exception {
        String url = server.url() + "?currentSchema=mill";
        assertThatThrownBy(() -> JournalSchema.ensure(database(url)))
                .hasMessageContaining("currentSchema")
                .hasMessageContaining("CREATE SCHEMA");
        executeSql("CREATE SCHEMA mill");
        executeSql("CREATE TABLE mill.snapshot (persistence_id VARCHAR(255) NOT NULL)");

        JournalSchema.ensure(database(url));
        JournalSchema.ensure(database(url));

        assertThat(countTables("mill")).isEqualTo(5);
    }

    @Test
    void shouldReportAnOutageWhileIdle() throws Exception {
        executeSql("CREATE DATABASE quiet");
        String url = server.url().replace("/postgres", "/quiet");
        try (SchedulerFixture scheduler = new SchedulerFixture(config(url), folder)) {
            scheduler.awaitNotice(SchedulerNotice::accepting);

            server.stop();
            SchedulerNotice outage = scheduler.awaitNotice(notice -> !notice.accepting());
            server.startAndWait();

            assertThat(outage.reason().english()).contains("127.0.0.1");
            scheduler.awaitNotice(SchedulerNotice::accepting);
        }
    }

    @Test
    @Faults(55)
    void shouldKeepRunsAndAcceptedJobsDuringAnOutage() throws Exception {
        try (SchedulerFixture scheduler = new SchedulerFixture(config(server.url()), folder)) {
            assertThat(scheduler.submit("one")).isInstanceOf(JobAnswer.Accepted.class);
            RunRequest run = scheduler.awaitLaunch();

            server.stop();
            JobAnswer refused = scheduler.submit("two");
            run.replyTo().tell(new RunUpdate.Finished(4));
            server.startAndWait();

            assertThat(((JobAnswer.Refused) refused).cause()).isEqualTo(JobAnswer.Cause.UNAVAILABLE);
            Awaitility.await()
                    .atMost(SchedulerFixture.DEADLINE)
                    .until(() -> scheduler.state(run.job()) == JobState.SUCCEEDED);
            assertThat(((JobAnswer.Accepted) scheduler.submit("two")).created()).isTrue();
            assertThat(scheduler.awaitLaunch().job()).isNotEqualTo(run.job());
        }
    }

    @Test
    @Faults(30)
    void shouldFenceAndNotifyOneOfTwoClustersSharingAJournal() throws Exception {
        executeSql("CREATE DATABASE islands");
        Config config = config(server.url().replace("/postgres", "/islands"));
        try (SchedulerFixture first = new SchedulerFixture(config, folder, "first")) {
            first.awaitNotice(SchedulerNotice::accepting);
            try (SchedulerFixture second = new SchedulerFixture(config, folder, "second")) {
                second.awaitNotice(SchedulerNotice::accepting);

                // No job is changed here, so the first scheduler must detect the takeover from the database.
                SchedulerNotice takeoverNotice =
                        first.awaitNotice(notice -> notice.reason().english().contains("second"));

                assertThat(takeoverNotice.reason().english()).contains("steel.cluster.seed-nodes");
                assertThat(((JobAnswer.Refused) first.submit("one")).reason()).contains("second");
                assertThat(second.submit("one")).isInstanceOf(JobAnswer.Accepted.class);
            }
        }
    }
}

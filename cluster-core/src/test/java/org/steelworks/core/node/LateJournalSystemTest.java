package org.steelworks.core.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.typesafe.config.ConfigFactory;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.typed.Cluster;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.job.PostgresServer;
import org.steelworks.core.testkit.Faults;

/** Tests control nodes that start while their database server is down. */
@Faults(55)
@Tag("needs-postgresql")
class LateJournalSystemTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    @TempDir
    Path folder;

    private NodeSettings settings(String url, boolean standalone) throws IOException {
        int port;
        try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            port = free.getLocalPort();
        }
        return NodeSettings.from(ConfigFactory.parseMap(Map.of(
                        "steel.node.dir",
                        folder.toString(),
                        "steel.node.port",
                        port,
                        "steel.cluster.seed-nodes",
                        standalone ? List.of() : List.of("127.0.0.1:" + port)))
                .withFallback(ConfigFactory.parseMap(PostgresServer.settings(url)))
                .withFallback(ConfigFactory.load()));
    }

    private static boolean hasJournal(PostgresServer server) {
        try (Connection connection = server.connect();
                Statement statement = connection.createStatement();
                ResultSet result = statement.executeQuery("SELECT to_regclass('event_journal') IS NOT NULL")) {
            return result.next() && result.getBoolean(1);
        } catch (SQLException e) {
            throw new IllegalStateException(e);
        }
    }

    @Test
    void shouldJoinTheClusterWithoutTheJournalAndOpenItLater() throws Exception {
        try (PostgresServer server = PostgresServer.start()) {
            server.stop();
            assertThatThrownBy(() -> Node.start(settings(server.url(), true), incarnation -> Behaviors.empty()))
                    .as("a standalone node needs its journal to start")
                    .hasMessageContaining("cannot be opened");

            try (Node node = Node.start(settings(server.url(), false), incarnation -> Behaviors.empty())) {
                await().atMost(TIMEOUT)
                        .until(() ->
                                Cluster.get(node.system()).selfMember().status().equals(MemberStatus.up()));
                server.startAndWait();

                await().atMost(TIMEOUT).until(() -> hasJournal(server));
                assertThat(node.incarnation()).isEqualTo(1);
            }
        }
    }

    @Test
    void shouldLeaveIfTheDatabaseIsUpButTheJournalCannotBeCreated() throws Exception {
        try (PostgresServer server = PostgresServer.start()) {
            server.stop();
            Node node =
                    Node.start(settings(server.url() + "?currentSchema=mill", false), incarnation -> Behaviors.empty());
            server.startAndWait();

            node.closed().toCompletableFuture().get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        }
    }
}

package org.steelworks.core.job;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that H2 finds every commit in a file that was not closed. A copy of the open file is what a kill leaves. */
class JournalCrashTest {
    @Test
    void shouldKeepEveryCommitThatHasReturned(@TempDir Path folder) throws Exception {
        // Without retention, the test also covers reused space in the file.
        String url = defaultUrl(folder) + ";RETENTION_TIME=0";
        Path killed = Files.createDirectory(folder.resolve("killed"));
        Random random = new Random(1);
        try (Connection journal = DriverManager.getConnection(url);
                Statement statement = journal.createStatement()) {
            statement.execute("CREATE TABLE events (id BIGINT AUTO_INCREMENT PRIMARY KEY, payload VARBINARY)");
            for (int commits = 1; commits <= 150; commits++) {
                append(journal, new byte[random.nextInt(1500)]);
                Files.copy(
                        folder.resolve("journal.mv.db"),
                        killed.resolve("journal.mv.db"),
                        StandardCopyOption.REPLACE_EXISTING);

                assertThat(countEvents(killed)).isEqualTo(commits);
            }
        }
    }

    private static String defaultUrl(Path nodeFolder) {
        return JobSettings.from(ConfigFactory.load(), nodeFolder).database().url();
    }

    private static void append(Connection journal, byte[] payload) throws SQLException {
        try (PreparedStatement insert = journal.prepareStatement("INSERT INTO events (payload) VALUES (?)")) {
            insert.setBytes(1, payload);
            insert.execute();
        }
    }

    private static int countEvents(Path nodeFolder) throws SQLException {
        try (Connection connection = DriverManager.getConnection(defaultUrl(nodeFolder) + ";MAX_COMPACT_TIME=0");
                Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery("SELECT COUNT(*) FROM events")) {
            assertThat(rows.next()).isTrue();
            return rows.getInt(1);
        }
    }
}

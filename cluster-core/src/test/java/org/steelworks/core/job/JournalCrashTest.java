package org.steelworks.core.job;

import static org.assertj.core.api.Assertions.assertThat;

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
    /** The write delay is that of the journal. Without retention, the test also covers reused space in the file. */
    private static final String OPTIONS = ";WRITE_DELAY=0;RETENTION_TIME=0";

    @Test
    void shouldKeepEveryCommitThatHasReturned(@TempDir Path folder) throws Exception {
        String url = "jdbc:h2:file:" + JournalReserve.protect(folder + "/journal") + OPTIONS;
        Random random = new Random(1);
        try (Connection journal = DriverManager.getConnection(url);
                Statement statement = journal.createStatement()) {
            statement.execute("CREATE TABLE events (id BIGINT AUTO_INCREMENT PRIMARY KEY, payload VARBINARY)");
            for (int commits = 1; commits <= 150; commits++) {
                append(journal, new byte[random.nextInt(1500)]);
                Files.copy(
                        folder.resolve("journal.mv.db"),
                        folder.resolve("killed.mv.db"),
                        StandardCopyOption.REPLACE_EXISTING);

                assertThat(countEvents(folder.resolve("killed"))).isEqualTo(commits);
            }
        }
    }

    private static void append(Connection journal, byte[] payload) throws SQLException {
        try (PreparedStatement insert = journal.prepareStatement("INSERT INTO events (payload) VALUES (?)")) {
            insert.setBytes(1, payload);
            insert.execute();
        }
    }

    private static int countEvents(Path database) throws SQLException {
        try (Connection connection = DriverManager.getConnection("jdbc:h2:file:" + database + ";MAX_COMPACT_TIME=0");
                Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery("SELECT COUNT(*) FROM events")) {
            assertThat(rows.next()).isTrue();
            return rows.getInt(1);
        }
    }
}

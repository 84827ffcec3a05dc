package org.steelworks.core.job;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Properties;

/**
 * Asks the journal's database whether it serves, so that an outage shows before somebody wants to change a job; and tells it
 * who keeps the journal, so that schedulers of two clusters notice one another. Blocks for a few seconds at most.
 */
final class JournalProbe {
    /** The table that says who keeps the journal; it has one row. */
    static final String TABLE = "journal_keeper";

    static final String CREATE = "CREATE TABLE IF NOT EXISTS " + TABLE
            + " (id INT PRIMARY KEY, fence BIGINT NOT NULL, node VARCHAR(255) NOT NULL, seen TIMESTAMPTZ NOT NULL)";

    private static final int SECONDS = 3;

    /** A keeper tells every 5 s; one that was silent for so long is gone. */
    private static final String SILENT = "seen < now() - interval '20 seconds'";

    private static final String TELL =
            "INSERT INTO " + TABLE + " AS kept VALUES (1, ?, ?, now()) ON CONFLICT (id) DO UPDATE"
                    + " SET fence = excluded.fence, node = excluded.node, seen = now()"
                    + " WHERE kept.fence <= excluded.fence OR kept." + SILENT;

    private JournalProbe() {}

    /** Whether a database can go away while its node lives: a file in the node's folder is seen by whoever writes to it. */
    static boolean useful(JobSettings.Database database) {
        return database.kind() == JobSettings.Database.Kind.POSTGRESQL;
    }

    /**
     * What is wrong, or an empty text.
     *
     * @param fence of the scheduler that asks
     * @param node where it is
     */
    static String fault(JobSettings.Database database, long fence, String node) {
        try (Connection connection = connect(database);
                PreparedStatement tell = connection.prepareStatement(TELL)) {
            tell.setLong(1, fence);
            tell.setString(2, node);
            return tell.executeUpdate() == 1 ? "" : "is kept by another job scheduler";
        } catch (SQLException e) {
            return "is unavailable: " + DatabaseReason.of(e);
        }
    }

    /** The node whose scheduler keeps the journal; empty where none has told so lately. */
    static String keeper(JobSettings.Database database) throws SQLException {
        try (Connection connection = connect(database);
                Statement ask = connection.createStatement();
                ResultSet found = ask.executeQuery("SELECT node FROM " + TABLE + " WHERE NOT " + SILENT)) {
            return found.next() ? found.getString(1) : "";
        }
    }

    private static Connection connect(JobSettings.Database database) throws SQLException {
        Properties login = new Properties();
        login.put("user", database.user());
        login.put("password", database.password());
        login.put("loginTimeout", String.valueOf(SECONDS));
        login.put("connectTimeout", String.valueOf(SECONDS));
        login.put("socketTimeout", String.valueOf(SECONDS));
        return DriverManager.getConnection(database.url(), login);
    }
}

package org.steelworks.core.database;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Properties;

/**
 * Checks the health of the journal's database, so that an outage is detected before the next job change. Each check
 * also renews a lease that names the journal's owner, so that schedulers of two clusters detect each other. Blocks for
 * a few seconds at most.
 */
public final class JournalProbe {
    /** The single-row table that holds the lease. */
    static final String TABLE = "journal_keeper";

    static final String CREATE = "CREATE TABLE IF NOT EXISTS " + TABLE
            + " (id INT PRIMARY KEY, fence BIGINT NOT NULL, node VARCHAR(255) NOT NULL, seen TIMESTAMPTZ NOT NULL)";

    private static final int TIMEOUT_SECONDS = 3;

    /** The lease expiry condition. The owner renews its lease every 5 s. */
    private static final String EXPIRED = "seen < now() - interval '20 seconds'";

    private static final String RENEW_LEASE =
            "INSERT INTO " + TABLE + " AS kept VALUES (1, ?, ?, now()) ON CONFLICT (id) DO UPDATE"
                    + " SET fence = excluded.fence, node = excluded.node, seen = now()"
                    + " WHERE kept.fence <= excluded.fence OR kept." + EXPIRED;

    private JournalProbe() {}

    /**
     * Whether the database can fail independently of this node. Problems with a local file show up on the next write.
     */
    public static boolean appliesTo(Database database) {
        return database.kind() == Database.Kind.POSTGRESQL;
    }

    /**
     * Renews the lease. Returns a description of the failure, or an empty string on success.
     *
     * @param fence the calling scheduler's fencing number
     * @param node its address
     */
    public static String renewLease(Database database, long fence, String node) {
        try (Connection connection = connect(database);
                PreparedStatement statement = connection.prepareStatement(RENEW_LEASE)) {
            statement.setLong(1, fence);
            statement.setString(2, node);
            return statement.executeUpdate() == 1 ? "" : "is kept by another job scheduler";
        } catch (SQLException e) {
            return "is unavailable: " + DatabaseErrorText.of(e);
        }
    }

    /** Returns the node that holds an unexpired lease, or an empty string if there is none. */
    public static String leaseHolder(Database database) throws SQLException {
        try (Connection connection = connect(database);
                Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery("SELECT node FROM " + TABLE + " WHERE NOT " + EXPIRED)) {
            return rows.next() ? rows.getString(1) : "";
        }
    }

    private static Connection connect(Database database) throws SQLException {
        Properties login = new Properties();
        login.put("user", database.user());
        login.put("password", database.password());
        login.put("loginTimeout", String.valueOf(TIMEOUT_SECONDS));
        login.put("connectTimeout", String.valueOf(TIMEOUT_SECONDS));
        login.put("socketTimeout", String.valueOf(TIMEOUT_SECONDS));
        return DriverManager.getConnection(database.url(), login);
    }
}

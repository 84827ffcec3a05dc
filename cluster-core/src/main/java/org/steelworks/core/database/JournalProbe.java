package org.steelworks.core.database;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;

/**
 * Checks the health of the journal's database, so that an outage is detected before the next job change. Each check
 * also renews a lease that names the journal's owner, so that schedulers of two clusters detect each other, and repairs a
 * {@linkplain JournalSequence stale sequence}. Blocks for a few seconds at most.
 */
public final class JournalProbe {
    /** The single-row table that holds the lease. */
    static final String TABLE = "journal_keeper";

    static final String CREATE = "CREATE TABLE IF NOT EXISTS " + TABLE
            + " (id INT PRIMARY KEY, fence BIGINT NOT NULL, node VARCHAR(255) NOT NULL, seen TIMESTAMPTZ NOT NULL)";

    /** The failure of a database that is empty. */
    public static final String NO_TABLES = "has no tables";

    /** Begins the failure that only the database's administrator can repair. */
    public static final String STALE_SEQUENCE = "has a stale sequence";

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
     * @param firstEvent the first of the sequence numbers up to {@code lastEvent}, which the database must have
     */
    public static String renewLease(Database database, long fence, String node, long firstEvent, long lastEvent) {
        try (Connection connection = database.connect();
                PreparedStatement statement = connection.prepareStatement(RENEW_LEASE)) {
            if (!JournalRows.hasAll(connection, firstEvent, lastEvent)) {
                return "has lost events that it had stored";
            }
            statement.setLong(1, fence);
            statement.setString(2, node);
            return statement.executeUpdate() == 1 ? repairSequence(connection) : "is kept by another job scheduler";
        } catch (SQLException e) {
            return "is unavailable: " + DatabaseErrorText.of(e);
        }
    }

    private static String repairSequence(Connection connection) throws SQLException {
        String statement = JournalSequence.repair(connection);
        return statement.isEmpty()
                ? ""
                : STALE_SEQUENCE
                        + ", as after logical replication, and this user may not advance it. Let its owner run: "
                        + statement;
    }

    /** Returns the node that holds an unexpired lease, or an empty string if there is none. */
    public static String leaseHolder(Database database) throws SQLException {
        try (Connection connection = database.connect();
                Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery("SELECT node FROM " + TABLE + " WHERE NOT " + EXPIRED)) {
            return rows.next() ? rows.getString(1) : "";
        }
    }

    /**
     * Checks the database before the journal is opened. Returns a description of the failure, or an empty string.
     *
     * @param createTables whether missing tables are created. A restore that is in progress creates its own
     */
    public static String checkBeforeOpening(Database database, boolean createTables) {
        try (Connection connection = database.connect()) {
            if (JournalSchema.missing(connection, database).isEmpty()) {
                return repairSequence(connection);
            } else if (!createTables) {
                return NO_TABLES;
            }
            JournalSchema.ensure(database);
            return "";
        } catch (SQLException | IllegalStateException e) {
            return "is unavailable: " + DatabaseErrorText.of(e);
        }
    }
}

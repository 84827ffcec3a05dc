package org.steelworks.core.database;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import org.slf4j.LoggerFactory;

/**
 * Repairs the PostgreSQL sequence that numbers the journal's rows. Logical replication copies rows but no sequences, so each
 * insert into such a copy collides with an old row. Blocks on the database.
 */
final class JournalSequence {
    private static final String SEQUENCE = "pg_get_serial_sequence('event_journal', 'ordering')";
    private static final String LAST_ROW = "SELECT max(ordering) FROM event_journal";

    /** Unlike reading the sequence, this needs no permission that an insert does not need. Gaps are harmless. */
    private static final String IS_STALE = "SELECT nextval(" + SEQUENCE + ") < (" + LAST_ROW + ")";

    private static final String INSUFFICIENT_PRIVILEGE = "42501";

    private JournalSequence() {}

    /** Returns an empty string, or the statement that an administrator must run because this user may not. */
    static String repair(Connection connection) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            if (!isStale(statement)) {
                return "";
            }
            String sequence = text(statement, "SELECT " + SEQUENCE);
            String schema = sequence.substring(0, sequence.lastIndexOf('.') + 1);
            String advance = "SELECT setval('" + sequence.replace("'", "''") + "', (SELECT max(ordering) FROM " + schema
                    + "event_journal))";
            try {
                advanceUnderLock(connection, statement, advance);
                return "";
            } catch (SQLException e) {
                if (INSUFFICIENT_PRIVILEGE.equals(e.getSQLState())) {
                    return advance;
                }
                throw e;
            }
        }
    }

    /** The lock keeps out inserts and other nodes' repairs, so the sequence cannot pass the rows before it is set. */
    private static void advanceUnderLock(Connection connection, Statement statement, String advance)
            throws SQLException {
        connection.setAutoCommit(false);
        try {
            statement.execute("SET LOCAL lock_timeout = '2s'");
            statement.execute("LOCK TABLE event_journal IN SHARE ROW EXCLUSIVE MODE");
            if (isStale(statement)) {
                LoggerFactory.getLogger(JournalSequence.class)
                        .warn("The job journal's sequence was stale, and was advanced to {}", text(statement, advance));
            }
        } finally {
            // This commits, or rolls back after a failure.
            connection.setAutoCommit(true);
        }
    }

    private static boolean isStale(Statement statement) throws SQLException {
        try (ResultSet row = statement.executeQuery(IS_STALE)) {
            return row.next() && row.getBoolean(1);
        }
    }

    private static String text(Statement statement, String query) throws SQLException {
        try (ResultSet row = statement.executeQuery(query)) {
            row.next();
            return row.getString(1);
        }
    }
}

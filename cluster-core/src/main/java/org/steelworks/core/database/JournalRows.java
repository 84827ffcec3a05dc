package org.steelworks.core.database;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** The statements on the journal's tables that Pekko's plugin does not offer. They block on the database. */
public final class JournalRows {
    /** The persistence id of the job scheduler. */
    public static final String SCHEDULER = "job-scheduler";

    /** A run's persistence id is this prefix and its job's id. */
    public static final String RUN_PREFIX = "run-";

    static final String EVENTS = "event_journal";

    private JournalRows() {}

    /** Replaces backticks by the quotes that keep a name in lower case. */
    static String sql(String text) {
        return text.replace('`', '"');
    }

    static boolean hasEvents(Connection connection) throws SQLException {
        return !query(connection, "SELECT 1 FROM `event_journal` WHERE `persistence_id` = ? LIMIT 1", SCHEDULER)
                .isEmpty();
    }

    /** Whether the database has all of the scheduler's events from {@code first} to {@code last}. */
    static boolean hasAll(Connection connection, long first, long last) throws SQLException {
        String count = "SELECT COUNT(*) FROM `event_journal` WHERE `persistence_id` = ?"
                + " AND `sequence_number` BETWEEN ? AND ?";
        return Long.parseLong(query(connection, count, SCHEDULER, first, last).get(0)) == last - first + 1;
    }

    /**
     * Deletes the scheduler's events up to a snapshot, the snapshots before it, and the journals of deleted jobs.
     *
     * <p>The first event of each term only stops being replayed. Its row has the sequence number that the scheduler before
     * it would write next, so the primary key still refuses that scheduler.
     *
     * @param snapshot the sequence number of the oldest snapshot that is kept
     * @param termEvent the class of a term's first event
     */
    public static void prune(Database database, long snapshot, Class<?> termEvent, Set<String> deletedJobs)
            throws SQLException {
        String covered = " WHERE `persistence_id` = ? AND `sequence_number` <= ?";
        try (Connection connection = database.connect(0)) {
            connection.setAutoCommit(false);
            update(
                    connection,
                    "DELETE FROM `event_journal`" + covered + " AND `event_ser_manifest` <> ?",
                    SCHEDULER,
                    snapshot,
                    termEvent.getName());
            update(
                    connection,
                    "UPDATE `event_journal` SET `deleted` = TRUE" + covered + " AND NOT `deleted`",
                    SCHEDULER,
                    snapshot);
            update(connection, "DELETE FROM `snapshot`" + covered, SCHEDULER, snapshot - 1);
            for (String id : query(connection, "SELECT DISTINCT `persistence_id` FROM `event_journal`")) {
                if (id.startsWith(RUN_PREFIX) && deletedJobs.contains(id.substring(RUN_PREFIX.length()))) {
                    update(connection, "DELETE FROM `event_journal` WHERE `persistence_id` = ?", id);
                    update(connection, "DELETE FROM `snapshot` WHERE `persistence_id` = ?", id);
                }
            }
            connection.commit();
        }
    }

    private static List<String> query(Connection connection, String text, Object... values) throws SQLException {
        try (PreparedStatement statement = prepare(connection, text, values);
                ResultSet rows = statement.executeQuery()) {
            List<String> column = new ArrayList<>();
            while (rows.next()) {
                column.add(rows.getString(1));
            }
            return column;
        }
    }

    private static void update(Connection connection, String text, Object... values) throws SQLException {
        try (PreparedStatement statement = prepare(connection, text, values)) {
            statement.executeUpdate();
        }
    }

    private static PreparedStatement prepare(Connection connection, String text, Object... values) throws SQLException {
        PreparedStatement statement = connection.prepareStatement(sql(text));
        for (int i = 0; i < values.length; i++) {
            statement.setObject(i + 1, values[i]);
        }
        return statement;
    }
}

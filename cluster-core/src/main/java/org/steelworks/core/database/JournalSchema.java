package org.steelworks.core.database;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.steelworks.core.io.Resources;

/**
 * Creates missing journal tables from the journal plugin's scripts. In PostgreSQL they are created atomically, in the
 * first schema of the connection's search path (the URL's {@code currentSchema}). A lock serializes nodes that start at
 * the same time.
 */
public final class JournalSchema {
    private static final List<String> TABLES = List.of("event_journal", "event_tag", "snapshot");

    /** The advisory lock held while the tables are created: "steel" in ASCII. */
    private static final long ADVISORY_LOCK_ID = 0x73_74_65_65_6CL;

    /** The SQL states that PostgreSQL returns while it is starting, shutting down or out of connections. */
    private static final Set<String> TRANSIENT_SQL_STATES = Set.of("57P01", "57P02", "57P03", "53300");

    /** The SQL state class of connection failures. */
    private static final String NO_CONNECTION = "08";

    private JournalSchema() {}

    /** Thrown if the database is unreachable, which may be temporary. */
    public static final class Unavailable extends IllegalStateException {
        Unavailable(String message, @Nullable SQLException cause) {
            super(message, cause);
        }
    }

    /**
     * Ensures that the tables exist, and completes an interrupted creation. Blocks on the database.
     *
     * @throws IllegalStateException with the database and the cause, as an {@link Unavailable} if the failure may be temporary
     */
    public static void ensure(Database database) {
        ensure(database, Stream.ofNullable(database.nodeDir()).toList());
    }

    /** Like {@link #ensure(Database)}, and checks that these folders belong to the database's cluster. */
    public static void ensure(Database database, List<Path> folders) {
        try (Connection connection = database.connect(0, folders)) {
            if (missing(connection, database).isEmpty()) {
                return;
            }
            if (database.kind() == Database.Kind.POSTGRESQL) {
                createUnderLock(connection, database);
            } else {
                create(connection, database);
            }
            ClusterId.require(connection, database, folders);
        } catch (SQLException e) {
            throw failure(database, e);
        }
    }

    private static IllegalStateException failure(Database database, SQLException e) {
        String message = "The job journal " + database + " cannot be opened: " + DatabaseErrorText.of(e)
                + (e instanceof ClusterId.Mismatch
                        ? ""
                        : ". Check steel.jobs.database, and that no other node uses the same H2 file");
        // A logged stack trace would show the password of a URL that the driver quotes.
        SQLException cause = String.valueOf(e.getMessage()).contains(database.url()) ? null : e;
        return isTransient(e) ? new Unavailable(message, cause) : new IllegalStateException(message, cause);
    }

    private static boolean isTransient(SQLException failure) {
        String state = failure.getSQLState();
        return state != null && (state.startsWith(NO_CONNECTION) || TRANSIENT_SQL_STATES.contains(state));
    }

    private static void createUnderLock(Connection connection, Database database) throws SQLException {
        connection.setAutoCommit(false);
        try (Statement statement = connection.createStatement()) {
            statement.execute("SELECT pg_advisory_xact_lock(" + ADVISORY_LOCK_ID + ")");
        }
        // another node may have created them while this one waited
        if (!missing(connection, database).isEmpty()) {
            if (connection.getSchema() == null) {
                throw new SQLException("the schema that the URL's currentSchema names does not exist: create it, with"
                        + " CREATE SCHEMA, or leave currentSchema out");
            }
            create(connection, database);
        }
        connection.commit();
        connection.setAutoCommit(true);
    }

    /** Returns the names of the required tables that do not exist. */
    static List<String> missing(Connection connection, Database database) throws SQLException {
        List<String> missing = new ArrayList<>();
        for (String table : TABLES) {
            if (!exists(connection, database, table)) {
                missing.add(table);
            }
        }
        if (JournalProbe.appliesTo(database) && !exists(connection, database, JournalProbe.TABLE)) {
            missing.add(JournalProbe.TABLE);
        }
        return missing;
    }

    static boolean exists(Connection connection, Database database, String table) throws SQLException {
        if (database.kind() == Database.Kind.POSTGRESQL) {
            try (Statement statement = connection.createStatement();
                    ResultSet rows = statement.executeQuery("SELECT to_regclass('" + table + "') IS NOT NULL")) {
                return rows.next() && rows.getBoolean(1);
            }
        }
        try (ResultSet tables = connection.getMetaData().getTables(null, null, table, null)) {
            return tables.next();
        }
    }

    private static void create(Connection connection, Database database) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            for (String sql : statements(
                    Resources.text(JournalSchema.class, "/" + database.kind().schema()))) {
                statement.execute(sql);
            }
            if (JournalProbe.appliesTo(database)) {
                statement.execute(JournalProbe.CREATE);
            }
        }
    }

    /**
     * Splits a script into statements and rewrites them to be idempotent, to run in a transaction, and to use the
     * connection's current schema.
     */
    static List<String> statements(String script) {
        List<String> statements = new ArrayList<>();
        for (String part : script.split(";")) {
            String sql = part.strip()
                    .replace("public.", "")
                    .replace("INDEX CONCURRENTLY ", "INDEX ")
                    .replaceFirst("^CREATE (UNIQUE )?INDEX (?!IF NOT EXISTS)", "CREATE $1INDEX IF NOT EXISTS ");
            if (!sql.isEmpty()) {
                statements.add(sql);
            }
        }
        return statements;
    }
}

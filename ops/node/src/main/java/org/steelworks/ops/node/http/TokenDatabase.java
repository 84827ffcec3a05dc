package org.steelworks.ops.node.http;

import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.steelworks.core.database.Database;

/**
 * Stores the cluster's tokens in the job database, which all control nodes share. Revoked tokens remain as tombstones,
 * so that a node that was offline does not restore them. Each call opens a connection and blocks for at most about 8 s.
 */
final class TokenDatabase {
    private static final String PAGE_KEY = "page-key";
    private static final String LAST_TABLE = "steel_secrets";
    /** The columns that tables from earlier releases lack, with their types. */
    private static final Map<String, String> ADDED_COLUMNS = Map.of(
            "most_jobs", "INTEGER", "most_workers", "INTEGER", "upload_bytes", "BIGINT", "most_seconds", "BIGINT");

    private static final String[] TABLES = {
        "CREATE TABLE IF NOT EXISTS steel_tokens (token_sha256 VARCHAR(64) PRIMARY KEY, token_name VARCHAR(200) NOT NULL,"
                + " token_role VARCHAR(20) NOT NULL, expires_ms BIGINT NOT NULL, created_ms BIGINT NOT NULL,"
                + " made_by VARCHAR(200), revoked_ms BIGINT, most_jobs INTEGER DEFAULT 0 NOT NULL,"
                + " most_workers INTEGER DEFAULT 0 NOT NULL, upload_bytes BIGINT DEFAULT 0 NOT NULL,"
                + " most_seconds BIGINT DEFAULT 0 NOT NULL)",
        "CREATE TABLE IF NOT EXISTS steel_secrets (secret_name VARCHAR(40) PRIMARY KEY, secret VARCHAR(200) NOT NULL)"
    };

    private final Database database;
    private final boolean shared;
    private boolean hasTables;

    /** The stored tokens: the unrevoked ones by hash, and the hashes of the revoked ones. */
    record Contents(Map<String, TokenEntry> valid, Set<String> revoked) {}

    /** An operation on a database connection. */
    @FunctionalInterface
    private interface SqlOperation<T> {
        T execute(Connection connection) throws SQLException;
    }

    /**
     * @param shared whether other nodes may write to the database. If so, it also stores the key for dashboard cookies.
     */
    TokenDatabase(Database database, boolean shared) {
        this.database = database;
        this.shared = shared;
    }

    boolean shared() {
        return shared;
    }

    Contents read() throws SQLException {
        return withConnection(connection -> {
            Map<String, TokenEntry> valid = new LinkedHashMap<>();
            Set<String> revoked = new HashSet<>();
            try (Statement statement = connection.createStatement();
                    ResultSet rows = statement.executeQuery("SELECT token_sha256, token_name, token_role, expires_ms,"
                            + " created_ms, made_by, revoked_ms, most_jobs, most_workers, upload_bytes, most_seconds"
                            + " FROM steel_tokens ORDER BY created_ms, token_sha256")) {
                while (rows.next()) {
                    String sha256 = rows.getString(1);
                    rows.getLong(7);
                    if (!rows.wasNull()) {
                        revoked.add(sha256);
                        continue;
                    }
                    valid.put(
                            sha256,
                            new TokenEntry(
                                    rows.getString(2),
                                    Role.valueOf(rows.getString(3)),
                                    sha256,
                                    rows.getLong(4),
                                    rows.getLong(5),
                                    rows.getString(6),
                                    rows.getInt(8),
                                    rows.getInt(9),
                                    rows.getLong(10),
                                    rows.getLong(11)));
                }
            }
            return new Contents(valid, revoked);
        });
    }

    void add(TokenEntry entry) throws SQLException {
        withConnection(connection -> {
            try (PreparedStatement insert =
                    connection.prepareStatement("INSERT INTO steel_tokens (token_sha256, token_name, token_role,"
                            + " expires_ms, created_ms, made_by, most_jobs, most_workers, upload_bytes, most_seconds)"
                            + " VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?)")) {
                insert.setString(1, entry.sha256());
                insert.setString(2, entry.name());
                insert.setString(3, entry.role().name());
                insert.setLong(4, entry.expiresMs());
                insert.setLong(5, entry.createdMs());
                insert.setString(6, entry.madeBy());
                insert.setInt(7, entry.jobs());
                insert.setInt(8, entry.workers());
                insert.setLong(9, entry.uploadBytes());
                insert.setLong(10, entry.timeLimitSeconds());
                return insert.executeUpdate();
            }
        });
    }

    /** A token that the database does not know gets a tombstone too. */
    void revoke(String sha256, long nowMs) throws SQLException {
        withConnection(connection -> {
            try (PreparedStatement update = connection.prepareStatement(
                            "UPDATE steel_tokens SET revoked_ms = COALESCE(revoked_ms, ?) WHERE token_sha256 = ?");
                    PreparedStatement insert = connection.prepareStatement(
                            "INSERT INTO steel_tokens (revoked_ms, token_sha256, token_name, token_role, expires_ms,"
                                    + " created_ms) VALUES (?, ?, '', 'VIEWER', 0, 0)")) {
                insert.setLong(1, nowMs);
                insert.setString(2, sha256);
                update.setLong(1, nowMs);
                update.setString(2, sha256);
                return update.executeUpdate() == 1 || insert.executeUpdate() == 1;
            }
        });
    }

    /** Returns the cluster's key for dashboard cookies. Stores {@code localKey} as that key if there is none yet. */
    String cookieKey(String localKey) throws SQLException {
        return withConnection(connection -> {
            String found = secret(connection);
            if (found != null) {
                return found;
            }
            try (PreparedStatement insert =
                    connection.prepareStatement("INSERT INTO steel_secrets (secret_name, secret) VALUES (?, ?)")) {
                insert.setString(1, PAGE_KEY);
                insert.setString(2, localKey);
                insert.executeUpdate();
            }
            return localKey;
        });
    }

    private static String secret(Connection connection) throws SQLException {
        try (PreparedStatement select =
                connection.prepareStatement("SELECT secret FROM steel_secrets WHERE secret_name = ?")) {
            select.setString(1, PAGE_KEY);
            try (ResultSet rows = select.executeQuery()) {
                return rows.next() ? rows.getString(1) : null;
            }
        }
    }

    private <T> T withConnection(SqlOperation<T> work) throws SQLException {
        try (Connection connection = database.connect()) {
            if (!hasTables) {
                ensureSchema(connection);
                hasTables = true;
            }
            return work.execute(connection);
        } catch (SQLException e) {
            // The database may have been replaced by an empty one.
            hasTables = false;
            throw e;
        }
    }

    /**
     * Creates missing tables and columns. Checks first, because the database user may lack permission to create them.
     */
    private static void ensureSchema(Connection connection) throws SQLException {
        DatabaseMetaData metadata = connection.getMetaData();
        try (Statement statement = connection.createStatement();
                ResultSet tables = metadata.getTables(null, null, inStoredCase(metadata, LAST_TABLE), null)) {
            if (tables.next()) {
                for (String column : ADDED_COLUMNS.keySet()) {
                    try (ResultSet found = metadata.getColumns(
                            null, null, inStoredCase(metadata, "steel_tokens"), inStoredCase(metadata, column))) {
                        if (!found.next()) {
                            statement.execute("ALTER TABLE steel_tokens ADD COLUMN IF NOT EXISTS " + column + " "
                                    + ADDED_COLUMNS.get(column) + " DEFAULT 0 NOT NULL");
                        }
                    }
                }
                return;
            }
            for (String table : TABLES) {
                statement.execute(table);
            }
        }
    }

    private static String inStoredCase(DatabaseMetaData metadata, String name) throws SQLException {
        return metadata.storesUpperCaseIdentifiers() ? name.toUpperCase(Locale.ROOT) : name;
    }
}

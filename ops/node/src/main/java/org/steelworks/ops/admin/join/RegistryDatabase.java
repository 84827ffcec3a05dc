package org.steelworks.ops.admin.join;

import static org.steelworks.ops.admin.join.JoinJson.JSON;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import org.steelworks.core.database.Database;
import org.steelworks.core.witness.FactFolder;

/**
 * Stores the {@link Registry} as one row in the job database, which all control nodes share, and in each node's folder. Each call opens a
 * connection and blocks for at most about 8 s. Not thread-safe.
 */
final class RegistryDatabase {
    private static final String DUPLICATE_KEY = "23505";

    private final Database database;

    RegistryDatabase(Database database) {
        this.database = database;
    }

    /** Returns the registry that this node has last seen, or an empty one. */
    Registry remembered() throws IOException {
        return database.nodeDir() != null && Files.exists(copy())
                ? JSON.readValue(copy().toFile(), Registry.class)
                : Registry.EMPTY;
    }

    /** Keeps a copy in the node's folder, in case the database goes back in time. */
    void remember(Registry registry) throws IOException {
        if (database.nodeDir() != null) {
            FactFolder.in(database.nodeDir()).create();
            Secrets.replace(copy(), JSON.writeValueAsBytes(registry));
        }
    }

    private Path copy() {
        return database.nodeDir().resolve(FactFolder.NAME).resolve("machines.json");
    }

    boolean shared() {
        return database.shared();
    }

    /** Reads the stored registry. Returns {@code cached} if the stored version is the same. */
    Registry read(Registry cached) throws IOException {
        try (Connection connection = database.connect()) {
            if (!hasTable(connection)) {
                return Registry.EMPTY;
            }
            try (PreparedStatement select = connection.prepareStatement(
                    "SELECT CASE WHEN revision <> ? THEN content END FROM steel_machines WHERE id = 1")) {
                select.setLong(1, cached.version());
                try (ResultSet row = select.executeQuery()) {
                    if (!row.next()) {
                        return Registry.EMPTY;
                    }
                    String content = row.getString(1);
                    return content == null ? cached : JSON.readValue(content, Registry.class);
                }
            }
        } catch (SQLException e) {
            throw failure(e);
        }
    }

    /** Stores the next version of the registry. Returns false if another control node has updated it concurrently. */
    boolean replace(long storedVersion, Registry next) throws IOException {
        String sql = storedVersion == 0
                ? "INSERT INTO steel_machines (content, revision, id) VALUES (?, ?, 1)"
                : "UPDATE steel_machines SET content = ?, revision = ? WHERE id = 1 AND revision = " + storedVersion;
        try (Connection connection = database.connect()) {
            if (!hasTable(connection)) {
                try (Statement create = connection.createStatement()) {
                    create.execute("CREATE TABLE IF NOT EXISTS steel_machines"
                            + " (id INT PRIMARY KEY, revision BIGINT NOT NULL, content VARCHAR NOT NULL)");
                }
            }
            try (PreparedStatement write = connection.prepareStatement(sql)) {
                write.setString(1, JSON.writeValueAsString(next));
                write.setLong(2, next.version());
                return write.executeUpdate() == 1;
            }
        } catch (SQLException e) {
            if (DUPLICATE_KEY.equals(e.getSQLState())) {
                return false;
            }
            throw failure(e);
        }
    }

    private static boolean hasTable(Connection connection) throws SQLException {
        String name = connection.getMetaData().storesUpperCaseIdentifiers() ? "STEEL_MACHINES" : "steel_machines";
        try (ResultSet tables = connection.getMetaData().getTables(null, connection.getSchema(), name, null)) {
            return tables.next();
        }
    }

    /** The message goes to other machines, so it omits the database's address. */
    private static IOException failure(SQLException cause) {
        return new IOException("the control node's database failed (SQL state " + cause.getSQLState() + ")", cause);
    }
}

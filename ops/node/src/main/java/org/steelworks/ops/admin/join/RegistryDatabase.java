package org.steelworks.ops.admin.join;

import static org.steelworks.ops.admin.join.JoinJson.JSON;

import java.io.IOException;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Properties;
import org.steelworks.core.database.Database;

/**
 * Stores the {@link Registry} as one row in the job database, which all control nodes share. Each call opens a
 * connection and blocks for at most about 8 s. Not thread-safe.
 */
final class RegistryDatabase {
    private static final String DUPLICATE_KEY = "23505";

    private final Database database;

    RegistryDatabase(Database database) {
        this.database = database;
    }

    boolean shared() {
        return database.shared();
    }

    /** Reads the stored registry. Returns {@code cached} if the stored version is the same. */
    Registry read(Registry cached) throws IOException {
        try (Connection connection = connect()) {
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
    boolean replace(Registry next) throws IOException {
        String sql = next.version() == 1
                ? "INSERT INTO steel_machines (content, revision, id) VALUES (?, ?, 1)"
                : "UPDATE steel_machines SET content = ?, revision = ? WHERE id = 1 AND revision = "
                        + (next.version() - 1);
        try (Connection connection = connect()) {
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

    private Connection connect() throws SQLException {
        Properties login = new Properties();
        login.setProperty("user", database.user());
        login.setProperty("password", database.password());
        if (database.kind() == Database.Kind.POSTGRESQL) {
            login.setProperty("connectTimeout", "3");
            login.setProperty("socketTimeout", "5");
        }
        return DriverManager.getConnection(database.url(), login);
    }

    /** The message goes to other machines, so it omits the database's address. */
    private static IOException failure(SQLException cause) {
        return new IOException("the control node's database failed (SQL state " + cause.getSQLState() + ")", cause);
    }
}

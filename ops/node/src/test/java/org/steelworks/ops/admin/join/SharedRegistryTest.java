package org.steelworks.ops.admin.join;

import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.steelworks.core.database.Database;
import org.steelworks.core.job.PostgresServer;

/** Runs the scenarios of {@link RegistryTest} against PostgreSQL, the database that several control nodes share. */
@Tag("long")
@Tag("needs-postgresql")
class SharedRegistryTest extends RegistryTest {
    private static PostgresServer postgres;

    @BeforeAll
    static void startDatabase() throws IOException, InterruptedException {
        postgres = PostgresServer.start();
    }

    @AfterEach
    void emptyDatabase() throws SQLException {
        try (Connection connection = postgres.connect();
                Statement statement = connection.createStatement()) {
            statement.execute("DROP TABLE IF EXISTS steel_machines");
        }
    }

    @AfterAll
    static void stopDatabase() throws IOException, InterruptedException {
        postgres.close();
    }

    @Override
    Database database() {
        return new Database(Database.Kind.POSTGRESQL, postgres.url(), "steel", "", 1, null);
    }
}

package org.steelworks.core.database;

import java.nio.file.Path;

/**
 * A JDBC database.
 *
 * @param kind determines the driver and schema
 * @param url the JDBC URL
 * @param password may be empty
 */
public record Database(Kind kind, String url, String user, String password, int connections) {
    /** With H2's default file system, a thread that is interrupted during a flush closes the database for all others. */
    private static final String UNINTERRUPTIBLE = "async:";

    /** Returns the URL of the H2 database in a file, which is named without its extension. */
    public static String h2Url(Path file) {
        // With WRITE_DELAY=0, a commit returns only after its write, which JournalReserve flushes to the disk.
        return "jdbc:h2:file:"
                + JournalReserve.protect(UNINTERRUPTIBLE + file.toAbsolutePath().normalize())
                + ";DATABASE_TO_UPPER=false;WRITE_DELAY=0;DB_CLOSE_ON_EXIT=FALSE";
    }

    /** The supported databases. */
    public enum Kind {
        H2("org.h2.Driver", "slick.jdbc.H2Profile$", "schema/h2/h2-create-schema.sql"),
        POSTGRESQL(
                "org.postgresql.Driver", "slick.jdbc.PostgresProfile$", "schema/postgres/postgres-create-schema.sql");

        private final String driver;
        private final String profile;
        private final String schema;

        Kind(String driver, String profile, String schema) {
            this.driver = driver;
            this.profile = profile;
            this.schema = schema;
        }

        public String driver() {
            return driver;
        }

        public String profile() {
            return profile;
        }

        String schema() {
            return schema;
        }
    }

    /** Whether several nodes can use it. */
    public boolean shared() {
        return kind == Kind.POSTGRESQL || url.startsWith("jdbc:h2:tcp:") || url.startsWith("jdbc:h2:ssl:");
    }

    /** Returns the URL without credentials or options, which may contain a password. */
    public String redactedUrl() {
        return DatabaseErrorText.redact(url)
                .replace(":file:" + JournalReserve.SCHEME + ":" + UNINTERRUPTIBLE, ":file:");
    }

    @Override
    public String toString() {
        return kind + " " + redactedUrl() + " as '" + user + "'";
    }
}

package org.steelworks.core.database;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.slf4j.LoggerFactory;
import org.steelworks.core.io.Disk;
import org.steelworks.core.witness.FactFolder;

/**
 * The random id that ties a cluster's folders to its database. The database has it in a row of the journal's table, so it
 * needs no permission to create a table. A database without an id takes that of the first folder which has one.
 */
public final class ClusterId {
    private static final String FILE = "cluster-id";
    private static final String ROW = "cluster-id";

    /** The database belongs to another cluster than a folder. */
    static final class Mismatch extends SQLException {
        Mismatch(Path folder) {
            super("it belongs to another cluster than the folder " + folder
                    + ". Put that cluster's database, or an empty"
                    + " one, into steel.jobs.database. To join the other cluster, use another folder");
        }
    }

    private ClusterId() {}

    /** Returns the id that a node's folder or a folder of jobs remembers, or an empty string. */
    public static String of(Path folder) throws IOException {
        try {
            return Files.readString(file(folder)).strip();
        } catch (NoSuchFileException e) {
            return "";
        }
    }

    private static Path file(Path folder) {
        return folder.resolve(FactFolder.NAME).resolve(FILE);
    }

    /** Gives the id to each side that lacks it. Throws if a folder and the database belong to different clusters. */
    static void require(Connection connection, Database database, List<Path> folders) throws SQLException {
        if (folders.isEmpty() || !JournalSchema.exists(connection, database, JournalRows.EVENTS)) {
            return;
        }
        Map<Path, String> remembered = new LinkedHashMap<>();
        for (Path folder : folders) {
            try {
                Optional.of(of(folder)).filter(id -> !id.isEmpty()).ifPresent(id -> remembered.put(folder, id));
            } catch (IOException e) {
                throw new SQLException(file(folder) + " cannot be read: " + e, e);
            }
        }
        String stored = stored(connection);
        // Beside a new node, there may be an older one that is about to give an empty database its id.
        if (stored.isEmpty() && (!remembered.isEmpty() || !database.shared() || JournalRows.hasEvents(connection))) {
            stored = store(
                    connection,
                    remembered.values().stream()
                            .findFirst()
                            .orElse(UUID.randomUUID().toString()));
        }
        if (stored.isEmpty()) {
            return;
        }
        for (Map.Entry<Path, String> folder : remembered.entrySet()) {
            if (!folder.getValue().equals(stored)) {
                throw new Mismatch(folder.getKey());
            }
        }
        for (Path folder : folders) {
            if (!remembered.containsKey(folder)) {
                remember(folder, stored);
            }
        }
    }

    private static String stored(Connection connection) throws SQLException {
        try (PreparedStatement select = connection.prepareStatement(
                JournalRows.sql("SELECT `writer` FROM `event_journal` WHERE `persistence_id` = ?"))) {
            select.setString(1, ROW);
            try (ResultSet row = select.executeQuery()) {
                return row.next() ? row.getString(1) : "";
            }
        }
    }

    /** Returns the id that the database has afterwards. Another node may have been faster, or the disk may be full. */
    private static String store(Connection connection, String id) throws SQLException {
        try (PreparedStatement insert = connection.prepareStatement(
                JournalRows.sql("INSERT INTO `event_journal` (`persistence_id`, `sequence_number`, `deleted`, `writer`,"
                        + " `write_timestamp`, `adapter_manifest`, `event_ser_id`, `event_ser_manifest`, `event_payload`)"
                        + " VALUES (?, 1, TRUE, ?, 0, '', 0, '', ?)"))) {
            insert.setString(1, ROW);
            insert.setString(2, id);
            insert.setBytes(3, new byte[0]);
            insert.executeUpdate();
            return id;
        } catch (SQLException e) {
            LoggerFactory.getLogger(ClusterId.class).debug("the cluster's id was not stored", e);
            return stored(connection);
        }
    }

    private static synchronized void remember(Path folder, String id) {
        try {
            FactFolder.in(folder).create();
            Disk.replace(file(folder), id + "\n");
        } catch (IOException e) {
            LoggerFactory.getLogger(ClusterId.class).debug("the next connection writes {} again", file(folder), e);
        }
    }

    /** Writes the id of the node's folder into a folder of jobs that lacks it. */
    public static void copy(Path nodeDir, Path jobsDir) throws IOException {
        String id = of(nodeDir);
        if (!id.isEmpty() && of(jobsDir).isEmpty()) {
            remember(jobsDir, id);
        }
    }
}

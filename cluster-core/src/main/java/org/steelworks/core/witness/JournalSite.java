package org.steelworks.core.witness;

import java.io.IOException;
import java.sql.SQLException;
import java.util.List;
import java.util.Set;

/** What the job journal needs of the node and the cluster in which its scheduler runs. */
public interface JournalSite {
    /** A scheduler that remembers only what it has seen itself, and keeps every event. */
    JournalSite NONE = new JournalSite() {};

    default String nodeName() {
        return "";
    }

    /** The cluster's id, or an empty string while it has none. */
    default String cluster() {
        return "";
    }

    /** The witnesses that can be reached at present. */
    default List<WitnessLink.Address> witnesses() {
        return List.of();
    }

    /** Blocks on the disk. */
    default JobFolders jobFolders() throws IOException {
        return JobFolders.NONE;
    }

    /** See {@code JournalRows.prune}. Blocks on the database. */
    default void prune(long snapshot, Set<String> deletedJobs) throws SQLException {}
}

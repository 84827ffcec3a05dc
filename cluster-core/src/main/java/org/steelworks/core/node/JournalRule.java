package org.steelworks.core.node;

import java.nio.file.Path;
import java.util.List;

/**
 * Decides whether a control node may stay in a cluster. All control nodes must share one job journal. With separate
 * journals, a node's jobs would be lost when it stops, and their IDs reused. A jobs folder that is meant to be shared
 * must be the same storage on all of them.
 */
final class JournalRule {
    /** The marker prefix of a jobs folder that is replicated between nodes. */
    private static final String REPLICATED_PREFIX = "copies:";

    private JournalRule() {}

    /** Returns the marker of a node-local jobs folder that holds copies of the other nodes' files. */
    static String replicatedMarker(Path dir, String marker) {
        return REPLICATED_PREFIX + Integer.toHexString(dir.hashCode()) + ":" + marker;
    }

    /**
     * A control node.
     *
     * @param journal the journal's name, which is equal for nodes that share it, or empty if unknown
     * @param folderMarker the jobs folder's marker or a {@link #replicatedMarker} marker, or empty if the folder is private
     * @param older whether this node joined before the node being checked
     */
    record ControlNode(String node, String journal, String folderMarker, boolean older) {}

    /** Returns why the node must leave and how to fix it, or an empty string if it may stay. */
    static String rejectionReason(ControlNode local, List<ControlNode> others) {
        String node = local.node();
        for (ControlNode other : others) {
            if (!other.older()) {
                continue;
            }
            String subject = "control nodes " + other.node() + " and " + node;
            if (!other.journal().isEmpty() && !other.journal().equals(local.journal())) {
                return subject
                        + " of this cluster keep jobs in different journals:"
                        + " the jobs of one would be forgotten when it ends. Set steel.jobs.database.kind to postgresql, with"
                        + " the same steel.jobs.database.url, on every control node; or leave control out of"
                        + " steel.node.roles on " + node;
            }
            if (!other.folderMarker().isEmpty() && !local.folderMarker().isEmpty()) {
                String folderMismatch = folderMismatch(local.folderMarker(), other.folderMarker());
                if (!folderMismatch.isEmpty()) {
                    return subject + " " + folderMismatch;
                }
            }
        }
        return "";
    }

    private static String folderMismatch(String local, String other) {
        if (local.startsWith(REPLICATED_PREFIX) != other.startsWith(REPLICATED_PREFIX)) {
            return "have different values of steel.jobs.copies: set it to the same value on all control nodes";
        }
        if (!local.startsWith(REPLICATED_PREFIX)) {
            return local.equals(other)
                    ? ""
                    : "have different folders under steel.jobs.dir: neither could resume the runs of the other."
                            + " Mount the same storage there on both, or set steel.jobs.copies = on";
        }
        if (local.equals(other)) {
            return "see the same storage under steel.jobs.dir: leave steel.jobs.copies off, there is nothing to copy";
        }
        return local.split(":")[1].equals(other.split(":")[1])
                ? ""
                : "have different paths in steel.jobs.dir: a run resumes in the folder in which it began, so"
                        + " give both the same path";
    }
}

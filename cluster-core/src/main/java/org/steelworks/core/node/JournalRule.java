package org.steelworks.core.node;

import java.nio.file.Path;
import java.util.List;

/**
 * Whether a control node may be in a cluster. All control nodes need one job journal: with journals of their own, the jobs of
 * one are forgotten when it ends, and their ids are given out again. Where they keep jobs in a common folder it has to be one.
 */
final class JournalRule {
    /** What begins the name of a folder that has copies of the others'. */
    private static final String COPIED = "copies:";

    private JournalRule() {}

    /** What a folder is called that is a node's own, with copies of the others'. */
    static String copied(Path dir, String mark) {
        return COPIED + Integer.toHexString(dir.hashCode()) + ":" + mark;
    }

    /**
     * A control node.
     *
     * @param journal equal for nodes that share one; empty where that is not known
     * @param folder the mark of the jobs' folder, or {@link #copied}; empty where it has one of its own
     * @param older whether it was in the cluster before the node that asks
     */
    record Control(String node, String journal, String folder, boolean older) {}

    /** Why the node must leave, a sentence with what to do; empty where it may stay. */
    static String refusal(Control own, List<Control> others) {
        String node = own.node();
        for (Control other : others) {
            if (!other.older()) {
                continue;
            }
            String both = "control nodes " + other.node() + " and " + node;
            if (!other.journal().isEmpty() && !other.journal().equals(own.journal())) {
                return both
                        + " of this cluster keep jobs in different journals:"
                        + " the jobs of one would be forgotten when it ends. Set steel.jobs.database.kind to postgresql, with"
                        + " the same steel.jobs.database.url, on every control node; or leave control out of"
                        + " steel.node.roles on " + node;
            }
            if (!other.folder().isEmpty() && !own.folder().isEmpty()) {
                String difference = difference(own.folder(), other.folder());
                if (!difference.isEmpty()) {
                    return both + " " + difference;
                }
            }
        }
        return "";
    }

    private static String difference(String own, String other) {
        if (own.startsWith(COPIED) != other.startsWith(COPIED)) {
            return "have different values of steel.jobs.copies: set it to the same value on all control nodes";
        }
        if (!own.startsWith(COPIED)) {
            return own.equals(other)
                    ? ""
                    : "have different folders under steel.jobs.dir: neither could resume the runs of the other."
                            + " Mount the same storage there on both, or set steel.jobs.copies = on";
        }
        if (own.equals(other)) {
            return "see the same storage under steel.jobs.dir: leave steel.jobs.copies off, there is nothing to copy";
        }
        return own.split(":")[1].equals(other.split(":")[1])
                ? ""
                : "have different paths in steel.jobs.dir: a run resumes in the folder in which it began, so"
                        + " give both the same path";
    }
}

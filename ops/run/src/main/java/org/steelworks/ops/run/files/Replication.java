package org.steelworks.ops.run.files;

/** Lets the writer of a run's files wait until other control nodes have replicated them. Thread-safe. */
public interface Replication {
    /** No replication. */
    Replication NONE = new Replication() {
        @Override
        public long markChanged() {
            return 0;
        }

        @Override
        public boolean isReplicated(long version, boolean includeSubfolders) {
            return true;
        }
    };

    /** Signals that the files have changed, and returns a version number for their current state. */
    long markChanged();

    /**
     * Whether all in-sync replicas have that version. Lagging replicas are ignored.
     *
     * @param includeSubfolders whether to include checkpoints and the other subfolders of the run
     */
    boolean isReplicated(long version, boolean includeSubfolders);
}

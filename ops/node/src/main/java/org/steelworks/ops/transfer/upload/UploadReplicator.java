package org.steelworks.ops.transfer.upload;

import org.steelworks.ops.run.identity.UploadId;

/**
 * Replicates uploads to the other control nodes, if each has its own jobs folder. Calls block until those nodes reply.
 */
public interface UploadReplicator {
    /** No replication, for a single control node or several with a shared jobs folder. */
    UploadReplicator NONE = new UploadReplicator() {
        @Override
        public boolean replicate(UploadId upload) {
            return true;
        }

        @Override
        public void fetch(UploadId upload) {}

        @Override
        public void remove(UploadId upload) {}
    };

    /**
     * Asks the other nodes to copy an upload that is complete on this node.
     *
     * @return whether all reachable nodes now have it
     * @throws UploadRefused if one of them cannot store it
     */
    boolean replicate(UploadId upload) throws UploadRefused;

    /** Begins to copy an upload from any other node that has it. */
    void fetch(UploadId upload);

    /** Asks the other nodes to remove their copies. The copy on an offline node expires later. */
    void remove(UploadId upload);
}

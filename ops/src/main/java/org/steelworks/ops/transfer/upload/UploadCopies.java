package org.steelworks.ops.transfer.upload;

import org.steelworks.ops.run.files.UploadId;

/** The other control nodes, where each has its own folder of jobs. Blocks until they have answered. */
public interface UploadCopies {
    /** For a single control node, and for several that share the folder. */
    UploadCopies NONE = new UploadCopies() {
        @Override
        public boolean spread(UploadId upload) {
            return true;
        }

        @Override
        public void fetch(UploadId upload) {}

        @Override
        public void remove(UploadId upload) {}
    };

    /**
     * Asks the others to copy an upload that is complete here.
     *
     * @return whether all that are reachable have it now
     * @throws UploadRefused if one of them cannot store it
     */
    boolean spread(UploadId upload) throws UploadRefused;

    /** Begins to copy an upload from any other node that has it. */
    void fetch(UploadId upload);

    /** Asks the others to remove their copies. A node that is away lets its copy expire. */
    void remove(UploadId upload);
}

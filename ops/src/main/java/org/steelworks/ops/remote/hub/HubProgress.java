package org.steelworks.ops.remote.hub;

import org.steelworks.core.hub.HubName;

/** Receives download progress on the downloading thread. */
public interface HubProgress {
    /** Ignores everything. */
    HubProgress NONE = new HubProgress() {};

    /** Of the {@code total} bytes that the cache lacked, {@code done} are on the disk. */
    default void bytes(HubName model, long done, long total) {}

    /** A sentence that the user should see. */
    default void note(String sentence) {}
}

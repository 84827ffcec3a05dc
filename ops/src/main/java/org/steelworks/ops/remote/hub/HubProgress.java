package org.steelworks.ops.remote.hub;

import org.steelworks.core.hub.HubName;

/** Hears how a download is going, on the thread that downloads. */
public interface HubProgress {
    /** Ignores everything. */
    HubProgress NONE = new HubProgress() {};

    /** Of the {@code total} bytes that the cache lacked, {@code done} are on the disk. */
    default void bytes(HubName model, long done, long total) {}

    /** A sentence that the user should see. */
    default void note(String sentence) {}
}

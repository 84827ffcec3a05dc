package org.steelworks.ops.remote.hub;

import org.steelworks.core.hub.HubName;

/** Receives download progress on the downloading thread. */
public interface HubProgress {
    /** Ignores everything. */
    HubProgress NONE = new HubProgress() {};

    /** Reports that {@code done} of the {@code total} uncached bytes have been downloaded. */
    default void onBytes(HubName model, long done, long total) {}

    /** Shows a message to the user. */
    default void note(String message) {}
}

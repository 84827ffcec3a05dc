package org.steelworks.core.aeron;

import org.steelworks.core.id.WorkerId;

/** Identifies a data plane peer: a worker or a shard supervisor. */
public record PeerId(String value) {
    public static PeerId of(WorkerId worker) {
        return new PeerId(worker.toString());
    }

    @Override
    public String toString() {
        return value;
    }
}

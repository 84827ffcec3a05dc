package org.steelworks.gpu.worker;

import org.steelworks.core.protocol.WorkerProtocol;

/** Sends messages from a worker to its coordinator. Thread-safe. */
@FunctionalInterface
public interface CoordinatorLink {
    void send(WorkerProtocol.FromWorker message);
}

package org.steelworks.gpu.worker;

import org.steelworks.core.aeron.Endpoint;
import org.steelworks.core.id.WorkerId;

/**
 * The startup settings of a worker process.
 *
 * @param worker the worker's slot
 * @param incarnation the number that distinguishes successive processes in the slot
 * @param inbox the endpoint at which it receives frames
 * @param threads the number of intra-op threads
 */
public record WorkerSettings(WorkerId worker, long incarnation, Endpoint inbox, int threads) {}

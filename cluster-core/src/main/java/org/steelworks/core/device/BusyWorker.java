package org.steelworks.core.device;

import org.steelworks.core.id.JobId;
import org.steelworks.core.reason.Reason;

/** A worker whose GPU lacks the free memory for a job, because other programs use it. */
public record BusyWorker(String worker, DeviceKind kind, JobId job, Reason reason) {}

package org.steelworks.ops.platform.health;

import org.steelworks.core.reason.Reason;

/**
 * Why one worker takes part in no run.
 *
 * @param automatic whether a run found the worker faulty, as opposed to an operator's request
 * @param sinceMs the time of the exclusion, in epoch milliseconds
 */
public record Exclusion(Reason reason, boolean automatic, long sinceMs) {}

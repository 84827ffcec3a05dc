package org.steelworks.core.job;

import org.steelworks.core.reason.Reason;

/**
 * Whether jobs can be changed, told every 5 s and at each change to all who registered under {@link JobScheduler#NOTICES}.
 * Whoever hears none for 15 s has no job scheduler in its cluster.
 *
 * @param node on which the scheduler lives: its address
 * @param accepting whether submits, stops and other changes are taken now; jobs can be read either way
 * @param reason why not, a sentence; empty while they are
 * @param sinceMs wall-clock time since when it is so
 */
public record SchedulerNotice(String node, boolean accepting, Reason reason, long sinceMs) implements JobMessage {}

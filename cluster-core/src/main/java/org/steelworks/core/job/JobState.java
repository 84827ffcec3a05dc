package org.steelworks.core.job;

/**
 * The life cycle of a job. Legal transitions:
 *
 * <ul>
 *   <li>QUEUED to STARTING (workers granted), STOPPED (stop requested, or dropped by its sweep), FAILED (recipe no longer readable)
 *   <li>STARTING to RUNNING (first step), STOPPING, STOPPED, FAILED, SUCCEEDED
 *   <li>RUNNING to STOPPING (stop requested), STOPPED, FAILED, SUCCEEDED
 *   <li>STOPPING to STOPPED, FAILED, SUCCEEDED (the last step finished first)
 *   <li>STARTING and RUNNING to QUEUED (paused for another job, or for a round of its sweep)
 *   <li>STOPPED and FAILED to QUEUED (resume requested), and SUCCEEDED too if its steps are doubtful or its report failed
 *   <li>any unfinished state to STOPPED, if a restarted node holds interrupted jobs (see {@link JobScheduler})
 * </ul>
 */
public enum JobState {
    QUEUED,
    STARTING,
    RUNNING,
    STOPPING,
    STOPPED,
    FAILED,
    SUCCEEDED;

    /** Whether a job in this state has a run. */
    public boolean active() {
        return this == STARTING || this == RUNNING || this == STOPPING;
    }

    /** Whether a job in this state changes only on request. */
    public boolean ended() {
        return this == STOPPED || this == FAILED || this == SUCCEEDED;
    }
}

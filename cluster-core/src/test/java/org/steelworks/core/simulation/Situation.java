package org.steelworks.core.simulation;

/** What schedules must reach now and then, so that the simulation keeps testing it. */
enum Situation {
    JOURNAL_WENT_BACK,
    DISK_WENT_BACK,
    /** The journal went back while the other control node was away. */
    JOURNAL_LOST_WITH_ONE_WITNESS,
    JOB_RECOVERED,
    /** The journal had lost a finding, and took it back from a witness or from the scheduler's memory. */
    FINDING_RECOVERED,
    /** A worker was killed between the loss of its run's events and the run's next generation. */
    KILL_DURING_A_RECOVERY,
    /** A run lost its events in the middle of a dispute or a rollback. */
    JOURNAL_LOST_IN_A_DISPUTE,
    /** A run passed an audit after it had lost its events. */
    AUDIT_AFTER_A_RECOVERY,
    /** A run blamed a device after it had lost its events. */
    VERDICT_AFTER_A_RECOVERY,
    REVOCATION_RESTORED,
    /** A node begins to lead while the two disks have different checkpoints. */
    RESULT_ELSEWHERE,
    /** Every holder of a bucket was lost. */
    CHECKPOINT_FALLBACK,
    FRAME_OF_ANOTHER_GENERATION,
    /** A read in shared memory found its data invalidated. */
    STALE_READ,
    SUM_WITHIN_A_MACHINE,
    SUM_DURING_THE_BACKWARD_PASS,
    STEP_DURING_AN_UPDATE,
    /** A computation started before its worker had updated its replicas. */
    STEP_BEFORE_A_REPLICA_UPDATE,
    READ_OF_SHARED_WEIGHTS,
    /** A worker gave up the shared weights, because another could not map them. */
    SHARING_REFUSED,
    STATE_COPIED_DURING_TRAINING,
    COPY_FREED_AFTER_A_MOVE,
    /** A machine loaded only its part of a checkpoint. */
    PARTIAL_LOAD,
    /** A later generation completed a validation that a stop had interrupted. */
    LATE_VALIDATION,
    STOP,
    SHUTDOWN,
    PAUSE,
    POINT_DROPPED,
    /** A scheduler started while the previous one was still alive. */
    TAKEOVER,
    /** The journal refused a write of the previous scheduler, or of one of its coordinators. */
    WRITE_OF_A_SUPERSEDED_NODE,
    NEW_HARDWARE,
    /** Two jobs had workers of different kinds at once. */
    TWO_KINDS_IN_USE,
    /** A job's reason named the kind for which it waited. */
    WAIT_FOR_A_KIND,
    /** A job with a fingerprint was given workers of another kind, as its recipe allowed. */
    MOVE_TO_ANOTHER_KIND,
    /** A job was launched on another kind than that of its stored fingerprint, and returned to the queue. */
    RETURN_FOR_ITS_KIND,
    FAILURE_AT_A_NON_FINITE_STEP,
    OVERDUE_STEP,
    ITEM_ON_A_SLOW_LINK,
    CARD_MOVED,
    CARD_REPLACED,
    /** The exclusion of a card was stored under another worker than that of its finding. */
    EXCLUSION_FOLLOWS_A_CARD,
    /** A device passed an audit while a job had its wrong results, because its fault had ended. */
    AUDIT_PASSED_AFTER_A_FAULT,
    EXCLUSION,
    TIME_RAN_OUT,
    /** An ended job has doubtful steps. */
    MARK,
    DOUBTFUL_START,
    REPEATED_ENTRY,
    UNFIT_ENTRY,
    /** A worker played live, and then trained on an entry that had arrived meanwhile. */
    OWN_ENTRY_CAME_SECOND,
    ENTRY_IN_CHUNKS,
    REPLIES_LOST_IN_A_FAILOVER,
    REPAIR
}

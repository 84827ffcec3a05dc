package org.steelworks.core.run.machine;

import java.util.List;
import org.steelworks.core.generation.DataPlace;
import org.steelworks.core.generation.GenerationPlan;
import org.steelworks.core.generation.Member;
import org.steelworks.core.generation.StableStep;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.protocol.WorkerProtocol;
import org.steelworks.core.reason.Reason;

/**
 * The side effects of a {@link CoordinatorMachine}. Calls never block, and their results come back as inputs to the
 * machine.
 */
public interface CoordinatorPort {
    /** Asks a worker to stop generations up to {@code generation}. The worker replies with a stop report. */
    void stop(Member member, long generation);

    /** Sends a generation's plan to one of its members, which replies with Ready. */
    void sendPlan(Member member, GenerationPlan sendPlan);

    /** Notifies a member that the ledger and metrics have all steps up to {@code step}. */
    void acknowledge(Member member, long step);

    /** Asks a member to save the state after {@code step}. */
    void save(Member member, long generation, long step);

    /** Whether a member runs on the coordinator's node, in which case a network fault cannot explain its silence. */
    boolean isLocal(Member member);

    /** Releases a worker because the run has ended or no longer needs it. */
    void release(Member member, String reason);

    /** Asks a worker's node to kill and restart the worker's process. */
    void expel(Member member, Reason reason);

    /**
     * Like {@link #expel}, for a worker whose heartbeats do not reach the coordinator. If they still reach its own
     * node, the worker keeps its process and state.
     */
    void expelIfSilent(Member member, Reason reason);

    /** Releases a worker whose device computes wrong results, and keeps it out of the run. */
    void excludeFaulty(Member member, Reason reason);

    /** Reports that a worker computes wrong results. It precedes the stored record of that verdict. */
    void onFinding(WorkerId worker, Reason reason);

    /** Reports that all members have passed an audit, which vouches for their steps through {@code step}. */
    void onCleanAudit(long step);

    /** Stores the record before any step that is recorded later, and before a later rollback. There is no reply. */
    void storeAudits(AuditRecord record);

    /** Makes a plan durable before any member receives it. Completes with {@link GenerationChange#onJournaled}. */
    void journal(GenerationPlan sendPlan);

    /**
     * Persists the point at which pending data changes take effect. It must be durable before the next journalled plan.
     */
    void persistDataChangePoint(DataPlace changePoint);

    /**
     * Finds the newest valid checkpoint, or falls back to the initial weights. Completes with
     * {@link GenerationChange#onBaseFound}.
     */
    void findBase();

    /**
     * Writes steps to the ledger and metrics, in order. Completes with {@link CoordinatorMachine#onRecorded} once they
     * are durable.
     */
    void record(List<StableStep> steps);

    /** See {@link org.steelworks.core.run.RunStorage#confirm}. */
    void confirm(long step);

    /** Adds the missing validation loss to the last recorded step. */
    void recordValidation(long step, double loss);

    /**
     * Adds a member's part to the checkpoint being collected. Once all parts have arrived, completes with
     * {@link CoordinatorMachine#onPublished} or {@link CheckpointScheduler#onFailed}.
     *
     * @param timed whether this is a timed checkpoint, which must not evict scheduled ones
     */
    void part(WorkerProtocol.PartReport report, boolean timed);

    /** Abandons the checkpoint of a step and removes its parts. There is no reply. */
    void abandonSave(long step);

    /** Publishes an event to the run's event file and to subscribers. */
    void publishEvent(RunNotice notice);

    /**
     * Reports that the run ended at {@code step}. {@code completed} is false if it was stopped before its last step.
     */
    void ended(long step, boolean completed);

    /** Reports that the run cannot continue. */
    void failed(Reason reason);
}

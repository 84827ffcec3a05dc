package org.steelworks.core.run.machine;

import java.util.List;
import org.steelworks.core.generation.DataPlace;
import org.steelworks.core.generation.GenerationPlan;
import org.steelworks.core.generation.Member;
import org.steelworks.core.generation.StableStep;
import org.steelworks.core.protocol.WorkerProtocol;
import org.steelworks.core.reason.Reason;

/** What a {@link CoordinatorMachine} causes. Every call returns at once; answers come back as inputs of the machine. */
public interface CoordinatorPort {
    /** Ask a worker to stop generations up to {@code number}; answered by a stop report. */
    void stop(Member member, long number);

    /** Send a generation's plan to one of its members; answered by Ready. */
    void plan(Member member, GenerationPlan plan);

    /** Tell a member that ledger and metrics have all steps up to {@code step}. */
    void acknowledge(Member member, long step);

    /** Tell a member to save the state after {@code step}. */
    void save(Member member, long generation, long step);

    /** Whether a member runs on the coordinator's node, so that its silence cannot be the network's. */
    boolean isLocal(Member member);

    /** Let a worker go: the run has ended or does not want it. */
    void release(Member member, String reason);

    /** Have a worker's node kill and restart its process. */
    void expel(Member member, Reason reason);

    /** The same for a worker that the coordinator does not hear. If its node still hears it, it keeps its process and its state. */
    void expelIfSilent(Member member, Reason reason);

    /** Make a plan durable before anybody hears of it; answered by journaled. */
    void journal(GenerationPlan plan);

    /** Make durable where changes of the data that wait come in; before the plan that is journalled next. */
    void placeData(DataPlace place);

    /** Find the newest valid checkpoint, or the beginning; answered by baseFound. */
    void findBase();

    /** Write steps to ledger and metrics, in order; answered by recorded once durable. */
    void record(List<StableStep> steps);

    /** Add the result of its validation to the last recorded step, which lacks it. */
    void recordValidation(long step, double loss);

    /**
     * Hand a member's part to the checkpoint that is being collected; answered by published or publishFailed once all are in.
     *
     * @param timed whether the checkpoint must not evict the scheduled ones
     */
    void part(WorkerProtocol.PartReport part, boolean timed);

    /** Give up the checkpoint of a step and remove its parts; not answered. */
    void abandonSave(long step);

    /** Tell the run's event file and whoever watches. */
    void event(RunNotice notice);

    /** The run ended at {@code step}; {@code completed} is false where it was stopped before its last step. */
    void ended(long step, boolean completed);

    /** The run cannot go on. */
    void failed(Reason reason);
}

package org.steelworks.core.run;

import java.util.List;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.steelworks.core.generation.Base;
import org.steelworks.core.generation.Chapter;
import org.steelworks.core.generation.DataPlace;
import org.steelworks.core.generation.Fingerprint;
import org.steelworks.core.generation.GenerationPlan;
import org.steelworks.core.generation.StableStep;
import org.steelworks.core.protocol.WorkerProtocol;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reward.AnsweredPrompt;
import org.steelworks.core.run.machine.Doubt;
import org.steelworks.core.run.machine.RunNotice;

/**
 * The files of a run, for its coordinator alone: called on the coordinator's thread, in order; every call returns at
 * once. A stage that fails means that the files can no longer be trusted to be written: the coordinator ends and is
 * started again with files opened anew.
 */
public interface RunPorts {
    /**
     * What was found.
     *
     * @param recorded last step that ledger and metrics both have
     * @param published step of the newest checkpoint of this recipe whose checksums hold, 0 for none
     * @param data where the newest changes of the data come in
     * @param dataWait whether there are others that have no place yet
     * @param chapter that the run is in, as its folder has it; the fingerprint is null where the folder does not say it
     * @param validationMissing whether the last recorded step still lacks its validation
     * @param doubt why the run must roll back before it uses any state, or null
     */
    record History(
            long recorded,
            long published,
            DataPlace data,
            boolean dataWait,
            Chapter chapter,
            boolean validationMissing,
            Doubt doubt) {}

    /**
     * What changes of the data do from their place on, a sentence for the events; empty where there was none of the kind.
     *
     * @param added of shards that were added
     * @param mixed of other weights of the sets
     */
    record DataEffect(String added, String mixed) {}

    /** Where a generation without holders starts, and why there; no base where there is nothing to go on from. */
    record FoundBase(Base base, Reason reason) {}

    /** What became of decisions. */
    sealed interface Outcome {}

    /** Ledger and metrics have them on disk. */
    record Durable(RunProgress progress) implements Outcome {}

    /** A step does not repeat what the ledger says of it: the run must not go on. */
    record Differs(String reason) implements Outcome {}

    /** The coordinator, as far as its files need it. */
    interface Host {
        /** Starts a child of the coordinator on the blocking dispatcher; its end is the coordinator's. */
        <T> ActorRef<T> spawn(Behavior<T> behavior, String name);

        /** From any thread: a checkpoint is on this node's disk, and the files can take parts of the next one. */
        void stored(long step);

        /** From any thread: a checkpoint is valid and on disk. */
        void published(long step);

        /** From any thread: why recorded steps do not get onto the disk, or empty once they do. */
        void waiting(Reason reason);

        /** From any thread: there is no checkpoint of this step. */
        void publishFailed(long step, Reason why);
    }

    /** Opens or creates the files; the first call. */
    CompletionStage<History> open();

    /** The second call, once opened. */
    void start(Host host);

    /**
     * A generation is in force; a save under way is given up unless the plan continues it.
     *
     * @param peakFlops what the device of one member can do at most, FLOP/s; NaN where unknown
     */
    void generation(GenerationPlan plan, Fingerprint fingerprint, double peakFlops);

    /** Writes steps, in order; completes once they are durable. */
    CompletionStage<Outcome> record(List<StableStep> steps);

    /** Adds the result of its validation to the last recorded step, before any later step is written. */
    void recordValidation(long step, double loss);

    /** Makes what was recorded so far durable now rather than with the next group. */
    void flush();

    /**
     * Gives the changes of the data that wait their place: behind {@code place.step()}, or behind the last step of the ledger
     * where that is later. The feed serves what they make of the data from the next generation on.
     *
     * @return completes with what that does once it is durable
     */
    CompletionStage<DataEffect> placeData(DataPlace place);

    /** The newest valid checkpoint of this chapter, whose fingerprint is known; for the first one else the beginning. */
    CompletionStage<FoundBase> findBase(Chapter chapter);

    /**
     * Begins the chapter after {@code present} for workers of another fingerprint, at the newest valid checkpoint or the
     * beginning: what is recorded beyond that is superseded.
     *
     * @return completes once that is durable
     */
    CompletionStage<Chapter> beginChapter(Chapter present, Fingerprint fingerprint);

    /**
     * Goes back behind a step from which on the run's state is in doubt: the chapter after {@code present}, for workers of the same
     * fingerprint, begins at the newest valid checkpoint of a step up to {@code trusted}, or the beginning. Later ones are set aside.
     *
     * @param why a sentence for the ledger
     * @return completes once that is durable
     */
    CompletionStage<Chapter> distrust(Chapter present, long trusted, String why);

    void event(RunNotice notice);

    /**
     * A member has written its part of a checkpoint, or has failed to. Parts of another step follow only after this one was published,
     * has failed or was abandoned.
     *
     * @param timed whether the checkpoint must not evict the scheduled ones
     */
    void part(WorkerProtocol.PartReport part, boolean timed);

    /** Gives up the checkpoint of a step and removes its parts. */
    void abandonSave(long step);

    /** Answers that the run's model wrote, in any order and maybe again. */
    void answered(AnsweredPrompt prompt);

    /** Makes everything durable and closes; the last call, may be repeated. */
    CompletionStage<Done> close();
}

package org.steelworks.core.job;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorRef;
import org.steelworks.core.device.DeviceKind;
import org.steelworks.core.device.DeviceReport;
import org.steelworks.core.protocol.SlotProtocol;
import org.steelworks.core.reason.Reason;

/** A local message from the job scheduler to a run. A repeated command has no effect or is rejected as a duplicate. */
public sealed interface RunCommand {
    /** Returns whether {@code command} is a {@link Stop}, a {@link Suspend}, a {@link Pause} or an {@link Abandon}. */
    static boolean isStopOrSuspend(RunCommand command) {
        return command instanceof Stop
                || command instanceof Suspend
                || command instanceof Pause
                || command instanceof Abandon;
    }

    /** Returns the cause of a {@link Stop} that has one, and {@code otherwise} for every other command. */
    static Reason causeOf(RunCommand command, Reason otherwise) {
        return command instanceof Stop stop && !stop.cause().isEmpty() ? stop.cause() : otherwise;
    }

    /**
     * Save a checkpoint and end with {@link RunUpdate.Stopped}.
     *
     * @param cause the time limit that is used up, or an empty reason if the stop was requested
     */
    record Stop(Reason cause) implements RunCommand {
        /** Stops on request. */
        public Stop() {
            this(Reason.NONE);
        }
    }

    /**
     * Save a checkpoint and end with {@link RunUpdate.Stopped}, because this node is shutting down. The next scheduler
     * resumes the run at once.
     */
    record Suspend() implements RunCommand {}

    /**
     * Save a checkpoint and end with {@link RunUpdate.Stopped}, to make room for another job. A run that cannot save reports
     * that in {@link RunUpdate.Limits}, and continues.
     */
    record Pause() implements RunCommand {}

    /** Release the workers and end at once with any result. Nothing can be saved, because the run's folder is gone. */
    record Abandon(Reason reason) implements RunCommand {}

    /** A command that replaces the previous one of its class. Whoever starts a run later must repeat the latest ones. */
    sealed interface Setting extends RunCommand {}

    /** The cluster's record of devices, without its disputes. It is sent to a training run unless it is empty. */
    record Devices(DeviceReport report) implements Setting {}

    /** Use this many workers from the next generation on. */
    record Scale(int workers) implements Setting {}

    /**
     * Use only these slots. The scheduler sends this at once to each job that needs devices.
     *
     * @param moves whether the scheduler knows that they lack the kind of the run's fingerprint
     * @param replaceableKind the job's kind, if the scheduler has another to try. If all slots refuse the run, it then
     *     reports that kind as {@link RunUpdate.Unfit} instead of failing
     */
    record Slots(List<Pool> pools, boolean moves, Optional<DeviceKind> replaceableKind) implements Setting {}

    /**
     * The slots of one kind.
     *
     * @param slots each slot's number on its node
     * @param limit how many of them the run may hold
     */
    record Pool(DeviceKind kind, Map<ActorRef<SlotProtocol.ToSlot>, Integer> slots, int limit) {}

    /** Change the training data as soon as possible. */
    sealed interface ChangeData extends RunCommand {
        /** Receives a confirmation once the change is durable, or a refusal. */
        ActorRef<JobAnswer> replyTo();
    }

    /**
     * Add these shards to the training data.
     *
     * @param paths absolute paths of shard files or folders
     * @param set the index or path of the target shard set, or null if the run has only one
     * @param replyTo receives {@link JobAnswer.DataAdded}
     */
    record AddData(List<String> paths, String set, ActorRef<JobAnswer> replyTo) implements ChangeData {
        public AddData {
            paths = List.copyOf(paths);
        }
    }

    /**
     * Change the mixture weights.
     *
     * @param weights keyed by a set's index or path. Other sets keep their weights
     * @param replyTo receives {@link JobAnswer.DataMixed}
     */
    record MixData(Map<String, Double> weights, ActorRef<JobAnswer> replyTo) implements ChangeData {
        public MixData {
            weights = Map.copyOf(weights);
        }
    }
}

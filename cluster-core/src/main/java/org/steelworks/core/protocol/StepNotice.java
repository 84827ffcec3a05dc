package org.steelworks.core.protocol;

import java.util.List;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.generation.StableStep;
import org.steelworks.core.generation.ValidationLosses;
import org.steelworks.core.kryo.WireMessage;
import org.steelworks.core.progress.Progress;
import org.steelworks.core.reason.Reason;

/** What a member tells the run coordinator of its own accord. */
public sealed interface StepNotice extends WireMessage {
    /** Number of the generation it speaks of. */
    long generation();

    /** It has entered the generation: all its state is of the base. */
    record Ready(long generation) implements StepNotice {}

    /**
     * Stable steps, in order; sent again until acknowledged as recorded.
     *
     * @param decided the last step decided at the sender
     */
    record Stable(long generation, long decided, List<StableStep> steps) implements StepNotice {
        public Stable {
            steps = List.copyOf(steps);
        }
    }

    /**
     * It has applied the last step.
     *
     * @param last the last step, or null where the run began at it
     * @param buckets the buckets it is primary of
     * @param weightsDigests their weights' digests, or empty where the step has none
     * @param validation its share of the validation of the weights
     */
    record Finished(
            long generation,
            long step,
            StableStep last,
            List<Integer> buckets,
            List<Digest128> weightsDigests,
            ValidationLosses validation)
            implements StepNotice {
        public Finished {
            buckets = List.copyOf(buckets);
            weightsDigests = List.copyOf(weightsDigests);
        }
    }

    /**
     * Sent four times a second in every phase, whatever the device is doing.
     *
     * @param savedThrough last step for which it has reported every checkpoint part that it will write; -1 outside a generation
     * @param missing members (indices) whose frames it lacks
     */
    record Heartbeat(long generation, Progress progress, long savedThrough, List<Integer> missing)
            implements StepNotice {
        public Heartbeat {
            missing = List.copyOf(missing);
        }
    }

    /** The step cannot end in this generation; {@code missing} are the members (indices) whose frames it lacks. */
    record Overdue(long generation, long step, List<Integer> missing) implements StepNotice {
        public Overdue {
            missing = List.copyOf(missing);
        }
    }

    /** The state of all buckets that it was to get while training went on is there; said after each step. */
    record Settled(long generation) implements StepNotice {}

    /**
     * How fast it is; said every few steps. A coordinator that does not hear it names no slow workers.
     *
     * @param step the last one measured
     * @param leavesNs the least that its leaves of a step took it since it last said so
     */
    record Computed(long generation, long step, long leavesNs) implements StepNotice {}

    /** It could have begun a step this much earlier if it had had the data. Only metrics depend on it, so it is sent once. */
    record Waited(long generation, long step, long waitNs) implements StepNotice {}

    /**
     * It cannot reach a peer over TCP, and sends gradients over UDP instead. Sent once per generation and peer.
     *
     * @param peer index of the other member
     */
    record WithoutTcp(long generation, int peer, Reason reason) implements StepNotice {}

    /** It cannot compute a step, and nobody could: the run has to end. */
    record Failed(long generation, String reason) implements StepNotice {}

    /**
     * Its weights of a bucket that it holds are not those of the bucket's primary: the memory of one of them changed by itself.
     *
     * @param step behind which the weights were compared
     * @param primary index of the other member
     */
    record Differs(long generation, long step, int bucket, int primary) implements StepNotice {}

    /** Loss or gradient of a step is not finite. */
    record NonFinite(long generation, long step, Digest128 digest, String what) implements StepNotice {}
}

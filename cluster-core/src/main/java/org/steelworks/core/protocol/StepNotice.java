package org.steelworks.core.protocol;

import java.util.List;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.generation.AuditResult;
import org.steelworks.core.generation.LeafEffort;
import org.steelworks.core.generation.StableStep;
import org.steelworks.core.generation.ValidationLosses;
import org.steelworks.core.kryo.WireMessage;
import org.steelworks.core.progress.InflowMeter;
import org.steelworks.core.progress.Progress;
import org.steelworks.core.reason.Reason;

/** An unsolicited message from a member to the run's coordinator. */
public sealed interface StepNotice extends WireMessage {
    /** Returns the number of the generation that the notice refers to. */
    long generation();

    /** The member has entered the generation, and all its state is at the base step. */
    record Ready(long generation) implements StepNotice {}

    /**
     * Stable steps, in order. Resent until they are acknowledged as recorded.
     *
     * @param decided the last step that the sender has decided
     */
    record Stable(long generation, long decided, List<StableStep> steps) implements StepNotice {
        public Stable {
            steps = List.copyOf(steps);
        }
    }

    /**
     * The member has applied the last step.
     *
     * @param last the last step, or null if the run started from it
     * @param buckets the buckets whose primary is this member
     * @param weightsDigests the digests of those buckets' weights, or empty if the step has no digest
     * @param validation the member's share of the validation losses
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
     * @param savedThrough the last step for which the member has no more checkpoint parts to report, or -1 outside a
     *     generation
     * @param missing the indices of the members whose frames have not arrived
     */
    record Heartbeat(long generation, Progress progress, long savedThrough, List<Integer> missing)
            implements StepNotice {
        public Heartbeat {
            missing = List.copyOf(missing);
        }
    }

    /**
     * The step timed out and cannot complete in this generation.
     *
     * @param missing the indices of the members whose frames have not arrived
     */
    record Overdue(long generation, long step, List<Integer> missing) implements StepNotice {
        public Overdue {
            missing = List.copyOf(missing);
        }
    }

    /**
     * The member has received all bucket state that was being copied to it during training. Repeated after each step.
     */
    record Settled(long generation) implements StepNotice {}

    /**
     * Reports the member's speed every few steps, to detect stragglers and slow links.
     *
     * @param step the last step measured
     * @param steps the number of steps that the other values are summed over
     * @param stepNs their whole duration
     * @param waitNs the part of it that was spent waiting for data or for a reward program
     * @param inflows what arrived from other machines in these steps
     */
    record Computed(
            long generation,
            long step,
            int steps,
            long stepNs,
            long waitNs,
            LeafEffort effort,
            List<InflowMeter.Inflow> inflows)
            implements StepNotice {
        public Computed {
            inflows = List.copyOf(inflows);
        }
    }

    /**
     * Reports how long a step was delayed by waiting for data. It is sent only once, because only metrics depend on it.
     */
    record Waited(long generation, long step, long waitNs) implements StepNotice {}

    /**
     * The member cannot reach a peer over TCP and sends gradients over UDP instead. Sent once per generation and peer.
     *
     * @param peer the index of the other member
     */
    record WithoutTcp(long generation, int peer, Reason reason) implements StepNotice {}

    /** A step failed in a way that would recur on any worker, so the run must end. */
    record Failed(long generation, String reason) implements StepNotice {}

    /**
     * The member's weights for a bucket differ from the primary's, which means that the memory of one of them is
     * corrupt.
     *
     * @param step the step after which the weights were compared
     * @param primary the index of the primary
     */
    record Differs(long generation, long step, int bucket, int primary) implements StepNotice {}

    /**
     * Loss or gradient of a step is not finite.
     *
     * @param members the indices of the members that reported a non-finite loss
     */
    record NonFinite(long generation, long step, Digest128 digest, String what, List<Integer> members)
            implements StepNotice {
        public NonFinite {
            members = List.copyOf(members);
        }
    }

    /**
     * The result of an audit. Resent while the member waits for a new generation.
     *
     * @param nextStep the step of the next periodic audit
     */
    record Audited(long generation, long step, AuditResult result, long nextStep) implements StepNotice {}
}

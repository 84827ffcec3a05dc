package org.steelworks.core.protocol;

import java.util.List;
import org.apache.pekko.actor.typed.ActorRef;
import org.steelworks.core.aeron.Endpoint;
import org.steelworks.core.bucket.SavedBucket;
import org.steelworks.core.generation.Fingerprint;
import org.steelworks.core.generation.GenerationPlan;
import org.steelworks.core.generation.Member;
import org.steelworks.core.generation.StopReport;
import org.steelworks.core.id.RunId;
import org.steelworks.core.kryo.WireMessage;
import org.steelworks.core.progress.Progress;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reward.AnsweredPrompt;

/**
 * Between a run's coordinator and worker processes, by way of the worker's actor on its node. At most once, in order
 * per pair; every message is idempotent and sent again by its sender's state machine until answered; nothing survives
 * the end of the worker's process.
 */
public final class WorkerProtocol {
    private WorkerProtocol() {}

    /** To a worker process. */
    public sealed interface ToWorker extends WireMessage {}

    /** Take part in a run as {@code member}; answered by Offered or Refused. */
    public record EnterRun(RunSetup setup, Member member) implements ToWorker {}

    /** Stop generations up to {@code number}; answered by Stopped. */
    public record Stop(RunId run, long number) implements ToWorker {}

    /**
     * Enter a generation; answered by Ready.
     *
     * @param endpoints of the members, in their order
     * @param feed of the shard supervisor that sends blocks
     */
    public record Enter(RunId run, GenerationPlan plan, List<Endpoint> endpoints, Endpoint feed) implements ToWorker {
        public Enter {
            endpoints = List.copyOf(endpoints);
        }
    }

    /** Ledger and metrics have all steps up to {@code step}. */
    public record Recorded(RunId run, long step) implements ToWorker {}

    /** Save the state after {@code step} as a timed checkpoint. Sent until that step is decided. */
    public record Save(RunId run, long generation, long step) implements ToWorker {}

    /** The run is over for this worker. */
    public record Leave(RunId run, String reason) implements ToWorker {}

    /** The node has a new actor system: report to {@code node} from now on. Answered by Up. */
    public record Reattach(ActorRef<FromWorker> node) implements ToWorker {}

    /** From a worker process. */
    public sealed interface FromWorker extends WireMessage {}

    /** The process is up; the first thing it says. */
    public record Up(ActorRef<ToWorker> worker, long pid) implements FromWorker {}

    /**
     * What the process has counted since its start; said every few seconds, in a run or not.
     *
     * @param staleFrames frames of old generations that it dropped
     * @param nativeArrays tensors that it has open now
     */
    public record Counted(long pid, long staleFrames, long nativeArrays) implements FromWorker {}

    /** A message of a process that takes part in a run. */
    public sealed interface FromMember extends FromWorker {
        Member member();
    }

    /**
     * It offers itself to the run; said again until a generation names it.
     *
     * @param inGeneration number of the generation it is in, 0 for none
     * @param peakFlops what its device can do at most, FLOP/s; NaN where unknown
     */
    public record Offered(
            RunId run, Member member, Fingerprint fingerprint, Endpoint endpoint, long inGeneration, double peakFlops)
            implements FromMember {}

    /** Answer to a repeated EnterRun while the worker is still allocating the run's memory. Its node alone reads it. */
    public record Opening(Member member, Progress progress) implements FromMember {}

    /** It cannot take part. */
    public record Refused(RunId run, Member member, Reason reason) implements FromMember {}

    /**
     * The control link works, and its data plane does not: it cannot take part until that is mended. Ahead of Stopped it is said after a
     * short wait already, and counts only where the generation ends because somebody was late.
     */
    public record Unreached(RunId run, Member member, Reason reason) implements FromMember {}

    /** Answer to Stop. */
    public record Stopped(RunId run, Member member, long number, StopReport report) implements FromMember {}

    /** A notice of its step machine. */
    public record Notified(RunId run, Member member, StepNotice notice) implements FromMember {}

    /** The outcome of writing a member's part of a checkpoint. */
    public sealed interface PartReport extends FromMember {
        RunId run();

        /** The generation in which the write started. */
        long generation();

        long step();
    }

    /** Its primary buckets of {@code step} are on disk. */
    public record Saved(
            RunId run,
            Member member,
            long generation,
            long step,
            long appliedSteps,
            String file,
            long fileBytes,
            List<SavedBucket> buckets)
            implements PartReport {
        public Saved {
            buckets = List.copyOf(buckets);
        }
    }

    /** Answers that the run's model wrote, for people: nothing waits for them, and what is lost stays lost. */
    public record Answered(RunId run, Member member, AnsweredPrompt prompt) implements FromMember {}

    /** It could not save its part. */
    public record SaveFailed(RunId run, Member member, long generation, long step, String reason)
            implements PartReport {}
}

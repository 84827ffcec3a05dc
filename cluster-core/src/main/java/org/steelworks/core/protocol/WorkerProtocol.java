package org.steelworks.core.protocol;

import java.util.List;
import org.apache.pekko.actor.typed.ActorRef;
import org.steelworks.core.aeron.Endpoint;
import org.steelworks.core.bucket.SavedBucket;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.generation.Fingerprint;
import org.steelworks.core.generation.GenerationPlan;
import org.steelworks.core.generation.Member;
import org.steelworks.core.generation.StopReport;
import org.steelworks.core.generation.WorkerMemory;
import org.steelworks.core.id.RunId;
import org.steelworks.core.kryo.WireMessage;
import org.steelworks.core.progress.Progress;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reward.AnsweredPrompt;
import org.steelworks.core.reward.ReplyKey;

/**
 * Messages between a run's coordinator and the worker processes, relayed by each worker's actor on its node. Delivery
 * is at most once, and ordered per sender and receiver. Messages are idempotent, and the sender's state machine resends
 * them until answered. No message outlives the worker's process.
 */
public final class WorkerProtocol {
    private WorkerProtocol() {}

    /** A message to a worker process. */
    public sealed interface ToWorker extends WireMessage {}

    /** Take part in a run as {@code member}; answered by Offered or Refused. */
    public record EnterRun(RunSetup setup, Member member) implements ToWorker {}

    /** Stop generations up to {@code number}; answered by Stopped. */
    public record Stop(RunId run, long number) implements ToWorker {}

    /**
     * Enter a generation; answered by Ready.
     *
     * @param endpoints the members' endpoints, in member order
     * @param feed the endpoint of the shard supervisor that sends blocks
     */
    public record Enter(RunId run, GenerationPlan plan, List<Endpoint> endpoints, Endpoint feed) implements ToWorker {
        public Enter {
            endpoints = List.copyOf(endpoints);
        }
    }

    /**
     * Names workers that the next generation will connect, so that the links open early. It is sent once, because a plan
     * opens the links in any case.
     *
     * @param endpoints in the order of {@code peers}
     */
    public record OpenLinks(RunId run, List<Member> peers, List<Endpoint> endpoints) implements ToWorker {
        public OpenLinks {
            peers = List.copyOf(peers);
            endpoints = List.copyOf(endpoints);
        }
    }

    /** Acknowledges that all steps up to {@code step} are written to the ledger and the metrics. */
    public record Recorded(RunId run, long step) implements ToWorker {}

    /** Requests a time-triggered checkpoint of the state after {@code step}. Resent until that step is decided. */
    public record Save(RunId run, long generation, long step) implements ToWorker {}

    /** The run is over for this worker. */
    public record Leave(RunId run, String reason) implements ToWorker {}

    /** The node has a new actor system: report to {@code node} from now on. Answered by Up. */
    public record Reattach(ActorRef<FromWorker> node) implements ToWorker {}

    /** Names a member's play of one micro-batch. Requests for recorded replies and their answers carry it. */
    public record ReplySession(RunId run, long generation, ReplyKey key) {}

    /** The answer to a {@link ReplyRequest}. */
    public sealed interface ReplyAnswer extends ToWorker {
        ReplySession session();
    }

    /**
     * The key's durable entries, oldest first.
     *
     * @param isReadOnly whether the run is a replay, which must not play live
     */
    public record RepliesListed(ReplySession session, List<Digest128> entries, boolean isReadOnly)
            implements ReplyAnswer {
        public RepliesListed {
            entries = List.copyOf(entries);
        }
    }

    public record ReplyRead(ReplySession session, ReplyChunk chunk) implements ReplyAnswer {}

    /** The coordinator needs the new entry's chunk at this offset next. */
    public record ReplyChunkWanted(ReplySession session, Digest128 entry, int offset) implements ReplyAnswer {}

    /** The record cannot be used, so the run must fail with this message. */
    public record RepliesUnusable(ReplySession session, String message) implements ReplyAnswer {}

    /** A message from a worker process. */
    public sealed interface FromWorker extends WireMessage {}

    /** The first message of a process, sent once it has started. It is repeated until the node sends work. */
    public record Up(ActorRef<ToWorker> worker, long pid) implements FromWorker {}

    /**
     * The process's counters, sent every few seconds even outside a run.
     *
     * @param staleFrames the frames of old generations dropped since start-up
     * @param nativeArrays the number of currently open tensors
     */
    public record Counted(long pid, long staleFrames, long nativeArrays) implements FromWorker {}

    /** A message of a process that takes part in a run. */
    public sealed interface FromMember extends FromWorker {
        Member member();
    }

    /**
     * The worker offers to join the run. Resent until a generation includes it.
     *
     * @param inGeneration the worker's current generation, or 0 if it has none
     * @param peakFlops the device's peak FLOP/s, or NaN if unknown
     * @param fallback why the worker has the stock kernels instead of the fused ones, or upcast matmuls, or empty
     */
    public record Offered(
            RunId run,
            Member member,
            Fingerprint fingerprint,
            Endpoint endpoint,
            long inGeneration,
            double peakFlops,
            WorkerMemory memory,
            Reason fallback)
            implements FromMember {
        public Offered withFallback(Reason reason) {
            return new Offered(run, member, fingerprint, endpoint, inGeneration, peakFlops, memory, reason);
        }
    }

    /**
     * The answer to a repeated EnterRun while the worker is still allocating the run's memory. Only the worker's node
     * reads it.
     */
    public record Opening(Member member, Progress progress) implements FromMember {}

    /** The worker cannot take part in the run. */
    public record Refused(RunId run, Member member, Reason reason) implements FromMember {}

    /**
     * The worker's control link works but its data plane does not, so it cannot take part until that is fixed. A worker
     * also sends this just before {@link Stopped}, after a shorter wait. That early report is used only if the
     * generation ends with a timeout.
     */
    public record Unreached(RunId run, Member member, Reason reason) implements FromMember {}

    /** Answer to Stop. */
    public record Stopped(RunId run, Member member, long number, StopReport report) implements FromMember {}

    /** Carries a notice from the member's step machine. */
    public record Notified(RunId run, Member member, StepNotice notice) implements FromMember {}

    /** The outcome of writing a member's part of a checkpoint. */
    public sealed interface PartReport extends FromMember {
        RunId run();

        /** The generation in which the write started. */
        long generation();

        long step();
    }

    /** The member's primary buckets for {@code step} are on disk. */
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

    /** Generated completions, for display only. Nothing waits for this message, and it is not resent. */
    public record Answered(RunId run, Member member, AnsweredPrompt prompt) implements FromMember {}

    /** A request for the run's record of replies. A member has one at a time, and resends it until it is answered. */
    public sealed interface ReplyRequest extends FromMember {
        ReplySession session();
    }

    /** Answered by RepliesListed. */
    public record ListReplies(ReplySession session, Member member) implements ReplyRequest {}

    /** Answered by ReplyRead, or by RepliesListed if the key has no such entry. */
    public record ReadReply(ReplySession session, Member member, Digest128 entry, int offset) implements ReplyRequest {}

    /** Answered by ReplyChunkWanted, or by RepliesListed once the whole entry is durable. */
    public record AppendReply(ReplySession session, Member member, ReplyChunk chunk) implements ReplyRequest {}

    /** Why the member waits for its environment or reward program, or an empty reason once it continues. */
    public record Awaiting(RunId run, Member member, Reason reason) implements FromMember {
        /** The interval at which a member repeats the message while it waits. */
        public static final long REPEAT_NS = 1_000_000_000L;
    }

    /** The member failed to save its checkpoint part. */
    public record SaveFailed(RunId run, Member member, long generation, long step, String reason)
            implements PartReport {}
}

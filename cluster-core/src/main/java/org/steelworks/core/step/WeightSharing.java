package org.steelworks.core.step;

import java.util.Arrays;
import java.util.BitSet;

/**
 * Tracks the copy of the compute weights that the members of a machine may share from a generation's second step on.
 * Only a bucket's relay writes it, and then sends {@link ItemKind#SHARED} to the machine's other members.
 *
 * <p>The weights of step t exist only after every member has sent Prepared(t), and so has finished reading those of
 * t - 1. Each generation has its own copy, which a member of an older one never writes. The copy is never the only one:
 * holders and relays keep their own weights up to date, and the others fetch theirs when the next generation starts.
 */
final class WeightSharing {

    private final MemberContext context;
    private final StepProgress progress;
    private final BucketVersions buckets;
    private final StepPort port;

    /** The step of each bucket in the shared copy, or -1. */
    private final long[] versions;

    /** Whether this machine's members share a copy, or null until all have prepared the generation's first step. */
    private Boolean agreed;

    WeightSharing(MemberContext context, StepProgress progress, BucketVersions buckets, StepPort port) {
        this.context = context;
        this.progress = progress;
        this.buckets = buckets;
        this.port = port;
        this.versions = new long[buckets.count()];
    }

    void enterGeneration() {
        Arrays.fill(versions, -1);
        agreed = null;
    }

    /** Whether the weights of a step are shared. Some member must have decided that step. */
    boolean covers(long step) {
        if (step <= context.plan().base().step()) {
            return false;
        }
        if (agreed == null) {
            agreed = port.agreeOnSharing();
        }
        return agreed;
    }

    /** Whether this member computes with the shared copy now. */
    boolean isInUse() {
        return covers(progress.decidedStep());
    }

    /** Returns the member that writes a bucket. */
    int writer(int bucket) {
        return context.exchange().localRelay(context.index(), bucket);
    }

    boolean writes(int bucket) {
        return writer(bucket) == context.index();
    }

    boolean has(int bucket, long step) {
        return versions[bucket] == step;
    }

    /** Copies this member's weights of a bucket into the shared copy, and tells the machine's other members. */
    void write(long step, int bucket) {
        port.shareWeights(bucket);
        versions[bucket] = step;
        context.exchange().localPeers(context.index()).forEach(peer -> port.send(peer, Item.shared(step, bucket)));
    }

    /** Whether a writer's notice is new. Like the weights themselves, it may arrive before this member decides. */
    boolean accepts(int peer, Item item) {
        boolean inWindow = item.step() == progress.decidedStep()
                || (item.step() == context.current().step && context.isPrepared());
        return inWindow
                && peer == writer(item.bucket())
                && versions[item.bucket()] < item.step()
                && covers(item.step());
    }

    void onWritten(long step, int bucket) {
        versions[bucket] = step;
    }

    /**
     * Whether a computation may pass a bucket. A holder that still lacks the bucket's state also waits for its own
     * weights, so that their transfer cannot overlap with that of the next step's.
     */
    boolean isReady(int bucket) {
        long step = progress.decidedStep();
        return has(bucket, step) && (!context.stateFetcher().lacks(bucket) || buckets.hasWeights(bucket, step));
    }

    BitSet bucketsNotReady() {
        BitSet missing = new BitSet();
        for (int b = 0; b < versions.length; b++) {
            missing.set(b, !isReady(b));
        }
        return missing;
    }
}

package org.steelworks.core.step;

import java.util.BitSet;
import java.util.List;
import org.steelworks.core.generation.Base;
import org.steelworks.core.generation.Decision;
import org.steelworks.core.generation.ExchangePlan;
import org.steelworks.core.leaf.LeafRange;
import org.steelworks.core.progress.InflowMeter;
import org.steelworks.core.progress.Progress;
import org.steelworks.core.protocol.StepNotice;

/**
 * The side effects of a {@link StepMachine}. Every call returns immediately, and results come back as inputs to the
 * machine. The worker implements it with a device and the data plane, and the simulation with scalars and virtual time.
 */
public interface StepPort {
    /**
     * Computes the leaves' gradients with the weights of {@code step - 1}. Calls back {@link StepMachine#onRootReady}
     * and {@link StepMachine#onLeavesDone}. Like {@link #validate}, it reads the machine's shared copy if
     * {@link StepMachine#usesSharedWeights} is true during this call.
     *
     * @param awaited the buckets whose weights are in transit or being updated. They must not be read before
     *     {@link #weightsArrived}
     * @param audit if it is for this step, {@link StepMachine#onAuditComputed} is called before the leaves are done
     */
    void compute(long generation, long step, LeafRange leaves, BitSet awaited, AuditTask audit);

    /** Signals that an awaited bucket's weights have arrived. */
    void weightsArrived(int bucket);

    /**
     * Whether all members of this machine have mapped this generation's shared copy of the weights. They must all get
     * the same answer. It is asked once, after every member has prepared the generation's first step.
     */
    boolean agreeOnSharing();

    /** Copies a bucket's compute weights into the machine's shared copy, before it returns. */
    void shareWeights(int bucket);

    /** Asynchronously cancels a running computation or validation. Its results are no longer needed. */
    void cancelCompute();

    /**
     * Sums a bucket's leaf tree from these roots and divides by the number of leaves. Calls back
     * {@link StepMachine#onReduced} or {@link StepMachine#onReductionLost}.
     */
    void reduce(long generation, long step, int bucket, List<ExchangePlan.Root> roots);

    /**
     * Sums this machine's roots into a separate send buffer. Calls back {@link StepMachine#onSummed} or
     * {@link StepMachine#onReductionLost}.
     */
    void sum(long generation, long step, int bucket, ExchangePlan.Sum sum);

    /**
     * Runs the optimizer update on the buckets. Calls back {@link StepMachine#onUpdated} for each and then
     * {@link StepMachine#onApplied}, even if the generation ends.
     */
    void apply(Decision decision, int[] buckets);

    /**
     * Whether {@link #compute} may be called during an update, with the update's buckets as awaited ones. The port must
     * then call {@link StepMachine#onApplied} before that computation's first root.
     */
    boolean overlapsUpdates();

    /** Digests the buckets' weights at {@code step}. Calls back {@link StepMachine#onDigested}. */
    void digestWeights(long generation, long step, int[] buckets);

    /**
     * Computes the losses of these validation batches with the current weights. Calls back
     * {@link StepMachine#onValidated} for each, in order.
     */
    void validate(long generation, long step, LeafRange batches);

    /**
     * Loads the master state of some buckets and the compute weights of others from a base. Calls back
     * {@link StepMachine#onLoaded} for each.
     */
    void load(long generation, Base base, List<Integer> states, List<Integer> weights);

    /** Frees the master state of all buckets outside {@code held}. Only a cancelled snapshot may still access it. */
    void retainState(BitSet held);

    /** Sends an item that this member has. */
    void send(int peer, Item item);

    void sendPrepared(List<Integer> peers, Prepared prepared);

    /** Asks each of the peers to resend the same items. */
    void requestItems(List<Integer> peers, List<Item> missing);

    /** Requests the token blocks of these leaves for steps {@code first} to {@code last}, and of an audit among them. */
    void requestBlocks(long generation, long first, long last, LeafRange leaves, AuditTask audit);

    /**
     * Saves this member's primary buckets at {@code step} without blocking training. Calls back
     * {@link StepMachine#onSnapshotEnded}.
     */
    void snapshot(long generation, long step, long appliedSteps, int[] buckets);

    /** Asynchronously cancels the running snapshot. {@link StepMachine#onSnapshotEnded} is still called. */
    void cancelSnapshot();

    /**
     * Returns the device's activity and progress counters. An operation that is blocked on incoming weights counts as
     * idle.
     */
    Progress progress();

    /** Returns the round trip to the most distant peer, or 0 if all are near. */
    default long roundTripNs() {
        return 0;
    }

    /** Returns the gradients and weights that have arrived from other machines since the last call. */
    List<InflowMeter.Inflow> takeInflows();

    /** Sends a notice to the coordinator. */
    void report(StepNotice notice);
}

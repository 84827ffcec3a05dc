package org.steelworks.gpu.worker;

import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.core.aeron.DataPlane;
import org.steelworks.core.generation.ExchangePlan;
import org.steelworks.core.generation.Generation;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.gpu.plan.OverlapRule;
import org.steelworks.gpu.state.MachineWeights;
import org.steelworks.gpu.state.RunMemory;
import org.steelworks.gpu.state.SharedWeights;

/**
 * Passes compute weights to the other workers of this machine. GPU workers share {@link MachineWeights} if all of them
 * can map it. Otherwise each worker gets its own copy. Agent thread only.
 */
final class WeightExchange {
    private static final Logger LOG = LoggerFactory.getLogger(WeightExchange.class);

    private final RunSetup setup;
    private final DataPlane dataPlane;
    private final RunMemory memory;
    private final DeviceTasks tasks;
    private final SharedWeights copies;
    private final Consumer<FaultPoint> faults;
    private long generationNumber;

    /** Whether this generation shares {@link MachineWeights}, or may still agree to. */
    private boolean mayShare;

    /** Null until the device thread has mapped this generation's. */
    private MachineWeights shared;

    WeightExchange(
            RunSetup setup, DataPlane dataPlane, RunMemory memory, DeviceTasks tasks, Consumer<FaultPoint> faults) {
        this.faults = faults;
        this.setup = setup;
        this.dataPlane = dataPlane;
        this.memory = memory;
        this.tasks = tasks;
        this.copies = new SharedWeights(memory, dataPlane.memory());
    }

    /**
     * @param self this member's index, or -1
     * @param isLocal whether a member can read this process's shared memory
     */
    void enter(Generation generation, ExchangePlan exchange, int self, IntPredicate isLocal) {
        BitSet copied = new BitSet();
        BitSet written = new BitSet();
        for (int b = 0; self >= 0 && b < generation.bucketCount(); b++) {
            // Shared memory saves copies only if there are several local readers.
            copied.set(
                    b,
                    exchange.weightsReceivers(self, b).stream()
                                    .filter(isLocal::test)
                                    .count()
                            > 1);
            written.set(b, exchange.localRelay(self, b) == self);
        }
        copies.enterGeneration(copied);
        long number = generation.number();
        List<Integer> peers = self < 0 ? List.of() : exchange.localPeers(self);
        generationNumber = number;
        leave();
        mayShare = OverlapRule.sharesWeights(setup.train(), peers.size() + 1);
        if (mayShare) {
            String name = "weights-" + Long.toHexString(setup.run().tag()) + "-" + number;
            int member = (int) peers.stream().filter(peer -> peer < self).count();
            // The generation's first computation is queued later, so this ends before the member is prepared.
            tasks.joinWeights(
                    () -> MachineWeights.join(
                            dataPlane::joinGroup, memory, name, member, peers.size() + 1, written::get),
                    joined -> shared = number == generationNumber ? joined : null);
        }
    }

    private void leave() {
        if (mayShare) {
            tasks.leaveWeights();
        }
        mayShare = false;
        shared = null;
    }

    /** See {@link org.steelworks.core.step.StepPort#agreeOnSharing}. */
    boolean agree() {
        if (shared != null && shared.agree()) {
            LOG.info("generation {}: the workers of this machine share one copy of the weights", generationNumber);
            return true;
        }
        if (mayShare) {
            LOG.info("generation {}: weights are copied, because a worker cannot share them", generationNumber);
        }
        leave();
        return false;
    }

    void share(int bucket) {
        shared.write(bucket);
        faults.accept(FaultPoint.AFTER_SHARING_WEIGHTS);
    }

    /** Returns a bucket's weights for a local worker that needs its own copy. They must be at {@code step}. */
    ByteBuffer forLocalPeer(int bucket, long step) {
        // Sharing workers fetch weights only around a new generation, which is not worth another copy of the model.
        return mayShare ? memory.computeWeight(bucket) : copies.of(bucket, step);
    }
}

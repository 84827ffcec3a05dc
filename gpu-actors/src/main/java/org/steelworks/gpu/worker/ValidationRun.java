package org.steelworks.gpu.worker;

import java.nio.ByteBuffer;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.steelworks.core.leaf.LeafRange;

/**
 * Runs a member's share of one validation. It prefetches a few batches at a time and computes them in order. The feed
 * addresses the batches as leaves of the reserved step {@link #STEP}. Agent thread only.
 */
final class ValidationRun {
    /** Step under which the feed sends batches of the validation sets. */
    static final long STEP = 0;

    /** The maximum number of batches that are requested or in memory. */
    private static final int PREFETCH = 4;

    private static final long RETRY_NS = 1_000_000_000L;

    private final LeafRange batches;
    private final BlockMemory blocks;
    private final Consumer<LeafRange> request;
    private final BiConsumer<Integer, int[]> compute;
    private int nextBatch;
    private boolean computing;
    private long lastRequestNs;

    /**
     * @param tokens the number of tokens in one batch
     * @param request requests batches from the feed. Lost batches are requested again.
     * @param compute starts computing a batch's loss, and must lead to a call of {@link #onComputed}
     */
    ValidationRun(LeafRange batches, int tokens, Consumer<LeafRange> request, BiConsumer<Integer, int[]> compute) {
        this.batches = batches;
        this.blocks = new BlockMemory(tokens);
        this.request = request;
        this.compute = compute;
        this.nextBatch = batches.from();
    }

    /** Requests the missing batches. Call it periodically to retry. */
    void poll(long nowNs) {
        if (lastRequestNs == 0 || nowNs - lastRequestNs > RETRY_NS) {
            lastRequestNs = nowNs;
            LeafRange window = window();
            blocks.setWindow(STEP, STEP, window);
            int firstMissing = window.from();
            while (firstMissing < window.to() && blocks.has(STEP, firstMissing)) {
                firstMissing++;
            }
            if (firstMissing < window.to()) {
                request.accept(new LeafRange(firstMissing, window.to()));
            }
        }
    }

    private LeafRange window() {
        return new LeafRange(nextBatch, Math.min(batches.to(), nextBatch + PREFETCH));
    }

    ByteBuffer destination(int batch, int bytes) {
        return blocks.destination(STEP, batch, bytes);
    }

    /** Called when a batch has been fully received. */
    void complete(int batch) {
        if (blocks.markReceived(STEP, batch)) {
            tryCompute();
        }
    }

    private void tryCompute() {
        int[] tokens = computing || isFinished() ? null : blocks.find(STEP, nextBatch);
        if (tokens != null) {
            computing = true;
            compute.accept(nextBatch, tokens);
        }
    }

    /** Called when a batch's loss has been computed. */
    void onComputed(int batch, long nowNs) {
        computing = false;
        nextBatch = batch + 1;
        lastRequestNs = 0;
        if (!isFinished()) {
            poll(nowNs);
            tryCompute();
        }
    }

    boolean isFinished() {
        return nextBatch == batches.to();
    }
}

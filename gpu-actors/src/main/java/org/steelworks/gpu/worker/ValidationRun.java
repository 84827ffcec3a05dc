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
    private int next;
    private boolean computing;
    private long requestedNs;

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
        this.next = batches.from();
    }

    /** Requests the missing batches. Call it periodically to retry. */
    void poll(long nowNs) {
        if (requestedNs == 0 || nowNs - requestedNs > RETRY_NS) {
            requestedNs = nowNs;
            LeafRange window = window();
            blocks.setWindow(STEP, STEP, window);
            int missing = window.from();
            while (missing < window.to() && blocks.has(STEP, missing)) {
                missing++;
            }
            if (missing < window.to()) {
                request.accept(new LeafRange(missing, window.to()));
            }
        }
    }

    private LeafRange window() {
        return new LeafRange(next, Math.min(batches.to(), next + PREFETCH));
    }

    ByteBuffer destination(int batch, int bytes) {
        return blocks.destination(STEP, batch, bytes);
    }

    /** Called when a batch has been fully received. */
    void complete(int batch) {
        if (blocks.complete(STEP, batch)) {
            tryCompute();
        }
    }

    private void tryCompute() {
        int[] tokens = computing || ended() ? null : blocks.find(STEP, next);
        if (tokens != null) {
            computing = true;
            compute.accept(next, tokens);
        }
    }

    /** Called when a batch's loss has been computed. */
    void onComputed(int batch, long nowNs) {
        computing = false;
        next = batch + 1;
        requestedNs = 0;
        if (!ended()) {
            poll(nowNs);
            tryCompute();
        }
    }

    boolean ended() {
        return next == batches.to();
    }
}

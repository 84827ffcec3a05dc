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
    private static final int AHEAD = 4;

    private static final long ASK_AGAIN_NS = 1_000_000_000L;

    private final LeafRange batches;
    private final BlockMemory blocks;
    private final Consumer<LeafRange> ask;
    private final BiConsumer<Integer, int[]> compute;
    private int next;
    private boolean computing;
    private long askedNs;

    /**
     * @param tokens the number of tokens in one batch
     * @param ask requests batches from the feed. Lost batches are requested again.
     * @param compute starts computing a batch's loss, and must lead to a call of {@link #done}
     */
    ValidationRun(LeafRange batches, int tokens, Consumer<LeafRange> ask, BiConsumer<Integer, int[]> compute) {
        this.batches = batches;
        this.blocks = new BlockMemory(tokens);
        this.ask = ask;
        this.compute = compute;
        this.next = batches.from();
    }

    /** Requests the missing batches. Call it periodically to retry. */
    void work(long nowNs) {
        if (askedNs == 0 || nowNs - askedNs > ASK_AGAIN_NS) {
            askedNs = nowNs;
            LeafRange window = window();
            blocks.want(STEP, STEP, window);
            int missing = window.from();
            while (missing < window.to() && blocks.has(STEP, missing)) {
                missing++;
            }
            if (missing < window.to()) {
                ask.accept(new LeafRange(missing, window.to()));
            }
        }
    }

    private LeafRange window() {
        return new LeafRange(next, Math.min(batches.to(), next + AHEAD));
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
    void done(int batch, long nowNs) {
        computing = false;
        next = batch + 1;
        askedNs = 0;
        if (!ended()) {
            work(nowNs);
            tryCompute();
        }
    }

    boolean ended() {
        return next == batches.to();
    }
}

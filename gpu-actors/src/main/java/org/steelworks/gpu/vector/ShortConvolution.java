package org.steelworks.gpu.vector;

import java.util.Arrays;

/**
 * A causal depthwise convolution. Its tail is the inputs of the last {@code length - 1} positions, with the layout
 * [position][channel]. The tail is the start of its layer's {@linkplain PagedCache#state state}.
 */
final class ShortConvolution {
    /** The number of channels in a task. */
    private static final int TASK_CHANNELS = 512;

    /** Work on a range of channels, for all tokens of one sequence. */
    interface ChannelTask {
        void run(Pass.Span span, int first, int count, int thread);
    }

    private final int layer;
    private final float[] taps;
    private final int channels;
    private final int length;

    /** @param taps with the layout [tap][channel] */
    ShortConvolution(int layer, float[] taps, int length) {
        this.layer = layer;
        this.taps = taps;
        this.channels = taps.length / length;
        this.length = length;
    }

    /** The number of elements in a tail. */
    static long tailLength(long channels, int length) {
        return channels * (length - 1);
    }

    /** Runs a task in parallel for all sequences and channels. */
    void forEachRange(ComputeThreads threads, Pass pass, ChannelTask task) {
        int ranges = (channels + TASK_CHANNELS - 1) / TASK_CHANNELS;
        threads.run(pass.sequences().size() * ranges, (index, thread) -> {
            int first = index % ranges * TASK_CHANNELS;
            task.run(pass.sequences().get(index / ranges), first, Math.min(TASK_CHANNELS, channels - first), thread);
        });
    }

    /** Convolves a range of the columns of {@code x} into the same columns of {@code y}, and advances their tail. */
    void apply(Pass.Span span, int first, int count, Activations x, Activations y) {
        StateKernels kernels = KernelChoice.currentForStates();
        float[] tail = span.cache().state(layer);
        for (int token = 0; token < span.tokens(); token++) {
            int to = y.offset(span.row() + token) + first;
            Arrays.fill(y.values, to, to + count, 0);
            for (int tap = 0; tap < length; tap++) {
                int input = token + tap - (length - 1);
                int from = offset(span, x, input) + first;
                kernels.multiplyAdd(
                        input < 0 ? tail : x.values, from, taps, tap * channels + first, y.values, to, count);
            }
        }
        for (int slot = 0; slot < length - 1; slot++) {
            int input = span.tokens() + slot - (length - 1);
            System.arraycopy(
                    input < 0 ? tail : x.values, offset(span, x, input) + first, tail, slot * channels + first, count);
        }
    }

    /** The offset of a token's input: in {@code x}, or in the tail for a negative index. */
    private int offset(Pass.Span span, Activations x, int token) {
        return token < 0 ? (token + length - 1) * channels : x.offset(span.row() + token);
    }
}

package org.steelworks.gpu.vector;

import java.util.List;
import org.steelworks.core.spec.ModelSpec;

/** Computes {@code c * convolution(b * x)}. The state is the convolution's tail. */
final class ConvolutionCore implements Core {
    private final ComputeThreads threads;
    private final int channels;
    private final ShortConvolution convolution;
    /** Null if the convolution has none. */
    private final float[] bias;

    /** @param own the taps, and then the bias if there is one */
    ConvolutionCore(Workspace workspace, int layer, List<float[]> own) {
        this.threads = workspace.threads;
        this.channels = workspace.spec.hiddenSize();
        this.convolution =
                new ShortConvolution(layer, own.get(0), workspace.spec.blocks().convTaps());
        this.bias = own.size() > 1 ? own.get(1) : null;
    }

    /** The number of elements in a sequence's state. */
    static long stateLength(ModelSpec spec) {
        return ShortConvolution.tailLength(spec.hiddenSize(), spec.blocks().convTaps());
    }

    @Override
    public void forward(Pass pass, Activations z, Activations u) {
        convolution.forEachRange(threads, pass, (span, first, count, thread) -> {
            float[] inputs = z.values;
            float[] results = u.values;
            for (int row = span.row(); row < span.row() + span.tokens(); row++) {
                int b = z.offset(row) + first;
                for (int i = b; i < b + count; i++) {
                    inputs[i] *= inputs[i + 2 * channels];
                }
            }
            convolution.apply(span, first, count, z, u);
            for (int row = span.row(); row < span.row() + span.tokens(); row++) {
                int c = z.offset(row) + channels;
                int to = u.offset(row);
                for (int i = first; i < first + count; i++) {
                    results[to + i] = inputs[c + i] * (bias == null ? results[to + i] : results[to + i] + bias[i]);
                }
            }
        });
    }
}

package org.steelworks.gpu.vector;

import java.util.Arrays;
import java.util.List;
import org.steelworks.core.spec.BlockSpec;
import org.steelworks.core.spec.ModelSpec;

/**
 * The gated delta rule. It runs token by token, because the bits of the chunked form depend on the chunks. The state is
 * the convolution's tail, followed by the memory of each value head in panels of [key size][64 values].
 */
final class DeltaRuleCore implements Core {
    private static final double UNIT_LENGTH_EPS = 1e-6;
    /** A lower decay counts as 0, because a CPU is slow with the subnormal products that it causes. */
    private static final double LOG_DECAY_FLOOR = -50;
    /** Above this argument, softplus is the identity in fp32. */
    private static final double SOFTPLUS_LIMIT = 20;

    private final Workspace workspace;
    private final int layer;
    private final BlockSpec.DeltaRule rule;
    private final ShortConvolution convolution;
    private final float[] logRates;
    private final float[] stepBiases;
    private final float[] gain;
    private final int gateColumn;
    private final int strengthColumn;
    private final int stepColumn;
    private final int memoryOffset;
    private final int paddedValueSize;
    /** The queries, keys and values after the convolution. */
    private final Activations mixed;
    /** For each thread, one head's padded value, key and query. The value becomes the result. */
    private final List<float[]> scratch;

    /** @param own the taps, the logarithms of the decay rates, the biases of the steps, and the gain of the norm */
    DeltaRuleCore(Workspace workspace, int layer, Projection in, List<float[]> own) {
        BlockSpec blocks = workspace.spec.blocks();
        this.workspace = workspace;
        this.layer = layer;
        this.rule = blocks.deltaRule();
        this.convolution = new ShortConvolution(layer, own.get(0), blocks.convTaps());
        this.logRates = own.get(1);
        this.stepBiases = own.get(2);
        this.gain = own.get(3);
        this.gateColumn = in.column(rule.channels());
        this.strengthColumn = in.column(rule.channels() + rule.valueWidth());
        this.stepColumn = in.column(rule.channels() + rule.valueWidth() + rule.valueHeads());
        this.memoryOffset = Math.toIntExact(ShortConvolution.tailLength(rule.channels(), blocks.convTaps()));
        this.paddedValueSize = PackedMatrix.padded(rule.valueSize());
        this.mixed = workspace.buffer("convolved", rule.channels());
        this.scratch = workspace.perThread(() -> new float[paddedValueSize + 2 * rule.keySize()]);
    }

    /** The number of elements in a sequence's state. */
    static long stateLength(ModelSpec spec) {
        BlockSpec.DeltaRule rule = spec.blocks().deltaRule();
        return ShortConvolution.tailLength(rule.channels(), spec.blocks().convTaps())
                + (long) rule.valueHeads() * rule.keySize() * PackedMatrix.padded(rule.valueSize());
    }

    @Override
    public void forward(Pass pass, Activations z, Activations u) {
        mixed.reserve(pass.rows());
        convolution.forEachRange(workspace.threads, pass, (span, first, count, thread) -> {
            convolution.apply(span, first, count, z, mixed);
            for (int row = span.row(); row < span.row() + span.tokens(); row++) {
                workspace.gating(thread).silu(mixed.values, mixed.offset(row) + first, count);
            }
        });
        int heads = rule.valueHeads();
        workspace.threads.run(pass.sequences().size() * heads, (index, thread) -> {
            Pass.Span span = pass.sequences().get(index / heads);
            for (int row = span.row(); row < span.row() + span.tokens(); row++) {
                step(span.cache().state(layer), index % heads, row, z, u, thread);
            }
        });
    }

    /** Feeds one token to one value head. */
    private void step(float[] state, int head, int row, Activations z, Activations u, int thread) {
        int keySize = rule.keySize();
        int valueSize = rule.valueSize();
        float[] x = scratch.get(thread);
        int key = paddedValueSize;
        int query = key + keySize;
        int keyWidth = (int) rule.keyWidth();
        int keyHead = mixed.offset(row) + head / (rule.valueHeads() / rule.keyHeads()) * keySize;
        copyWithLength(keyHead, 1 / Math.sqrt(keySize), x, query);
        copyWithLength(keyHead + keyWidth, 1, x, key);
        System.arraycopy(mixed.values, mixed.offset(row) + 2 * keyWidth + head * valueSize, x, 0, valueSize);
        Arrays.fill(x, valueSize, paddedValueSize, 0);

        float decay = decay(head, z.values[z.offset(row) + stepColumn + head]);
        float strength = Gating.sigmoid(z.values[z.offset(row) + strengthColumn + head]);
        StateKernels kernels = KernelChoice.currentForStates();
        for (int value = 0; value < valueSize; value += Kernels.PANEL) {
            int panel = memoryOffset + (head * paddedValueSize + value) * keySize;
            kernels.deltaStep(state, panel, keySize, x, query, key, value, decay, strength);
        }

        Activations.rmsNorm(x, 0, gain, 0, workspace.spec.rmsNormEps(), x, 0);
        int gate = z.offset(row) + gateColumn + head * valueSize;
        int result = u.offset(row) + head * valueSize;
        workspace.gating(thread).multiply(Gating.Curve.SILU, z.values, gate, x, 0, u.values, result, valueSize);
    }

    /** Copies a query or key head from {@link #mixed}, and scales it to a length. */
    private void copyWithLength(int from, double length, float[] into, int to) {
        double sumOfSquares = Activations.sumOfSquares(mixed.values, from, rule.keySize());
        System.arraycopy(mixed.values, from, into, to, rule.keySize());
        Activations.scale(into, to, rule.keySize(), (float) (length / Math.sqrt(sumOfSquares + UNIT_LENGTH_EPS)));
    }

    private float decay(int head, float step) {
        double biased = step + stepBiases[head];
        double softplus = biased > SOFTPLUS_LIMIT ? biased : StrictMath.log1p(StrictMath.exp(biased));
        double logDecay = -StrictMath.exp(logRates[head]) * softplus;
        return logDecay < LOG_DECAY_FLOOR ? 0 : (float) StrictMath.exp(logDecay);
    }
}

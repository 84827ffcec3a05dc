package org.steelworks.gpu.optim;

import java.lang.ref.Reference;
import org.agrona.UnsafeApi;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.kernel.DeviceProgress;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.tensor.DeviceMemory;
import org.steelworks.gpu.tensor.DeviceTensor;
import org.steelworks.gpu.tensor.PartThreads;

/**
 * The update in Java. Every element is computed alone, by operations that Java specifies exactly. The results
 * therefore depend on neither the CPU nor the number of threads.
 */
final class ExactUpdate implements HostUpdate {

    /** The elements that a thread takes at a time. */
    private static final int PART_ELEMENTS = 32_768;

    private interface Part {
        void run(UpdateSpan span, int from, int to);
    }

    private final DeviceMemory memory;
    private final TrainSpec.Optimizer optimizer;
    private final PartThreads threads;

    ExactUpdate(KernelLibrary host, TrainSpec.Optimizer optimizer) {
        this.memory = host.memory();
        this.optimizer = optimizer;
        this.threads = new PartThreads("steel-update", host.threads());
    }

    @Override
    public void adamW(Optimizer.BucketState state, UpdatePlan.Range range, Optimizer.Step step) {
        AdamWPass.Factors factors = AdamWPass.Factors.of(optimizer, range, step);
        AdamWPass pass = AdamWChoice.forElements(range.length());
        inParts(state, range, (span, from, to) -> pass.run(span, from, to, factors));
    }

    @Override
    public DeviceTensor muonDirection(Optimizer.BucketState state, UpdatePlan.Range range, Optimizer.Step step) {
        float clip = step.clipFactor();
        float beta = (float) optimizer.muon().momentum();
        float oneMinusBeta = (float) (1 - optimizer.muon().momentum());
        boolean nesterov = optimizer.muon().nesterov();
        DeviceTensor direction = memory.empty(range.length());
        long out = UpdateSpan.address(direction.hostBytes());
        inParts(state, range, (span, from, to) -> {
            for (long i = from; i < to; i++) {
                long offset = i * Float.BYTES;
                float fresh = span.gradientAt(i) * clip * oneMinusBeta;
                float momentum = UnsafeApi.getFloat(span.firstMoment() + offset) * beta + fresh;
                UnsafeApi.putFloat(span.firstMoment() + offset, momentum);
                UnsafeApi.putFloat(out + offset, nesterov ? momentum * beta + fresh : momentum);
            }
        });
        return direction;
    }

    @Override
    public void muonWeights(
            Optimizer.BucketState state,
            UpdatePlan.Range range,
            DeviceTensor update,
            int offset,
            double decay,
            double rate) {
        long changes = UpdateSpan.address(update.hostBytes()) + (long) offset * Float.BYTES;
        float fp32Decay = (float) decay;
        float fp32Rate = (float) rate;
        inParts(state, range, (span, from, to) -> {
            for (long i = from; i < to; i++) {
                float weight = UnsafeApi.getFloat(span.weight() + i * Float.BYTES);
                span.putWeight(i, weight * fp32Decay - UnsafeApi.getFloat(changes + i * Float.BYTES) * fp32Rate);
            }
        });
    }

    private void inParts(Optimizer.BucketState state, UpdatePlan.Range range, Part work) {
        UpdateSpan span = UpdateSpan.of(state, range);
        try {
            threads.run(
                    (span.length() + PART_ELEMENTS - 1) / PART_ELEMENTS,
                    part -> work.run(span, part * PART_ELEMENTS, Math.min(span.length(), (part + 1) * PART_ELEMENTS)),
                    part -> {});
        } finally {
            Reference.reachabilityFence(state);
        }
        DeviceProgress.advance();
    }

    @Override
    public void close() {
        threads.close();
    }
}

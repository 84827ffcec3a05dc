package org.steelworks.gpu.optim;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.spec.MuonSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.tensor.AlignedBuffers;
import org.steelworks.core.tensor.DType;
import org.steelworks.core.tensor.Shape;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.state.UnusedPages;
import org.steelworks.gpu.tensor.DeviceMemory;
import org.steelworks.gpu.tensor.DeviceTensor;
import org.steelworks.gpu.tensor.Placement;
import org.steelworks.gpu.tensor.TensorScope;

/**
 * Muon for the matrices of the decoder layers, and AdamW for all other parameters. The Newton-Schulz iteration runs on
 * the run's device, and everything else on the host. Device thread only.
 */
public final class Muon implements Optimizer {
    /** The top-level kernels that Muon adds to a run. */
    public static final List<String> KERNELS = List.of("muon_direction", "muon_orthogonalize", "muon_update");

    /** A range whose momentum is updated, and whose weights are not yet. */
    private record Piece(UpdatePlan.Range range, ByteBuffer weights, DeviceTensor direction) {}

    private final KernelLibrary host;
    private final KernelLibrary compute;
    private final DeviceMemory memory;
    private final MuonSpec spec;
    private final AdamW adamW;
    private final boolean iteratesInBf16;

    Muon(KernelLibrary host, KernelLibrary compute, TrainSpec.Optimizer optimizer, TrainSpec.Precision precision) {
        this.host = host;
        this.compute = compute;
        this.memory = host.memory();
        this.spec = optimizer.muon();
        this.adamW = new AdamW(host, optimizer);
        this.iteratesInBf16 =
                compute.memory().placement() == Placement.CUDA && precision == TrainSpec.Precision.BF16_MIXED;
    }

    @Override
    public void update(int[] unit, IntFunction<BucketState> states, Step step, UpdatePlan plan) {
        try (TensorScope scope = new TensorScope()) {
            List<Piece> pieces = new ArrayList<>();
            for (int bucket : unit) {
                BucketState state = states.apply(bucket);
                for (UpdatePlan.Range range : plan.ranges(bucket)) {
                    if (range.matrix() == null) {
                        adamW.apply(state, step, List.of(range));
                    } else {
                        pieces.add(updateMomentum(state, range, step, scope));
                    }
                }
            }
            // Several buckets hold the pieces of one matrix. In a single bucket, each range holds whole matrices.
            if (unit.length > 1) {
                updateWeights(pieces, step);
            } else {
                pieces.forEach(piece -> updateWeights(List.of(piece), step));
            }
        }
    }

    private Piece updateMomentum(BucketState state, UpdatePlan.Range range, Step step, TensorScope scope) {
        DeviceTensor settings = scope.own(memory.doubles(spec.momentum(), spec.nesterov() ? 1 : 0, step.clipFactor()));
        DeviceTensor direction = host.kernel("muon_direction")
                .call(
                        range.view(state.gradient(), memory, scope),
                        range.view(state.firstMoment(), memory, scope),
                        settings);
        return new Piece(range, state.weight(), scope.own(direction));
    }

    private void updateWeights(List<Piece> pieces, Step step) {
        UpdatePlan.Range first = pieces.get(0).range;
        Shape shape = first.matrix();
        double rate = step.learningRate() * first.lrScale();
        double adjustedRate = rate * spec.adjustment().factor(shape.extent(0), shape.extent(1));
        try (TensorScope scope = new TensorScope()) {
            DeviceTensor update = scope.own(
                    orthogonalize(pieces.stream().map(Piece::direction).toList(), shape));
            int offset = 0;
            for (Piece piece : pieces) {
                DeviceTensor settings = scope.own(memory.doubles(1 - rate * first.weightDecay(), adjustedRate, offset));
                host.kernel("muon_update").run(piece.range.view(piece.weights, memory, scope), update, settings);
                offset += piece.range.length();
            }
        }
    }

    @Override
    public List<Digest128> probe(UpdatePlan plan, int count) {
        return IntStream.range(0, count)
                .mapToObj(seed -> Digest128.combine(plan.muonInputs().stream()
                        .map(input -> probeInput(input, seed))
                        .toList()))
                .toList();
    }

    private Digest128 probeInput(UpdatePlan.Range input, int seed) {
        ByteBuffer values = AlignedBuffers.allocate(DType.F32, input.length());
        SplittableRandom random = new SplittableRandom(seed);
        for (int i = 0; i < input.length(); i++) {
            values.putFloat(i * Float.BYTES, (float) random.nextInt() * 0x1p-31f);
        }
        try (TensorScope scope = new TensorScope()) {
            DeviceTensor view = input.view(values, memory, scope);
            host.kernel("copy_into").run(view, scope.own(orthogonalize(List.of(view), input.matrix())));
            return Digest128.of(values);
        } finally {
            UnusedPages.release(List.of(values));
        }
    }

    private DeviceTensor orthogonalize(List<DeviceTensor> directions, Shape shape) {
        try (DeviceTensor settings =
                memory.integers(shape.extent(0), shape.extent(1), spec.nsSteps(), iteratesInBf16 ? 1 : 0)) {
            return compute.kernel("muon_orthogonalize").callWithList(directions, compute.deviceTemplate(), settings);
        }
    }
}

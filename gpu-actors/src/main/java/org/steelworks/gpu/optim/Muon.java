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
 * Muon's update of the matrices of the decoder layers. The Newton-Schulz iteration runs on the run's device, and
 * everything else on the host. {@link AdamW} updates the other parameters. Device thread only.
 */
public final class Muon implements UpdateRule {

    /** The top-level kernels that Muon adds to a run. */
    public static final List<String> KERNELS = List.of("muon_direction", "muon_orthogonalize", "muon_update");

    /** A range of a bucket with whole matrices of one shape, or with a part of one matrix. */
    private record Piece(Optimizer.BucketState state, UpdatePlan.Range range) {}

    private final KernelLibrary host;
    private final KernelLibrary compute;
    private final DeviceMemory memory;
    private final HostUpdate hostUpdate;
    private final MuonSpec spec;
    private final boolean iteratesInBf16;

    Muon(
            KernelLibrary host,
            KernelLibrary compute,
            HostUpdate hostUpdate,
            MuonSpec spec,
            TrainSpec.Precision precision) {
        this.host = host;
        this.compute = compute;
        this.memory = host.memory();
        this.hostUpdate = hostUpdate;
        this.spec = spec;
        this.iteratesInBf16 =
                compute.memory().placement() == Placement.CUDA && precision == TrainSpec.Precision.BF16_MIXED;
    }

    @Override
    public void update(int[] unit, IntFunction<Optimizer.BucketState> states, Optimizer.Step step, UpdatePlan plan) {
        List<Piece> matrixPieces = new ArrayList<>();
        for (int bucket : unit) {
            Optimizer.BucketState state = states.apply(bucket);
            for (UpdatePlan.Range range : plan.ranges(bucket)) {
                if (range.matrix() == null) {
                    hostUpdate.adamW(state, range, step);
                } else {
                    matrixPieces.add(new Piece(state, range));
                }
            }
        }
        // Several buckets hold the pieces of one matrix. In a single bucket, each range holds whole matrices.
        if (unit.length > 1) {
            updateMatrices(matrixPieces, step);
        } else {
            matrixPieces.forEach(piece -> updateMatrices(List.of(piece), step));
        }
    }

    /** Updates pieces that together form whole matrices. */
    private void updateMatrices(List<Piece> pieces, Optimizer.Step step) {
        UpdatePlan.Range first = pieces.get(0).range;
        Shape shape = first.matrix();
        double rate = step.learningRate() * first.lrScale();
        double adjustedRate = rate * spec.adjustment().factor(shape.extent(0), shape.extent(1));
        try (TensorScope scope = new TensorScope()) {
            List<DeviceTensor> directions = pieces.stream()
                    .map(piece -> scope.own(hostUpdate.muonDirection(piece.state, piece.range, step)))
                    .toList();
            DeviceTensor update = scope.own(orthogonalize(directions, shape));
            int offset = 0;
            for (Piece piece : pieces) {
                hostUpdate.muonWeights(
                        piece.state, piece.range, update, offset, 1 - rate * first.weightDecay(), adjustedRate);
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

package org.steelworks.gpu.model;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;
import org.steelworks.core.model.Nf4Layout;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.tensor.DType;
import org.steelworks.core.tensor.Nf4;
import org.steelworks.gpu.kernel.Kernel;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.kernel.Nf4Kernel;
import org.steelworks.gpu.kernel.Nf4Levels;
import org.steelworks.gpu.plan.Nf4Plan;
import org.steelworks.gpu.tensor.DeviceTensor;
import org.steelworks.gpu.tensor.TensorScope;

/**
 * One layer's matmul vector in 4 bits, on a device. See {@code kernels/nf4.ts}. Device thread only.
 *
 * @param expansion {@code nf4_expand}, or its fused replacement
 * @param arguments the arguments of that kernel
 */
record Nf4Matrices(Kernel expansion, List<DeviceTensor> arguments) implements LayerMatrices {
    /**
     * @param stored the vector in its layout. On a device that shares the host's memory, it must outlive the result
     * @param levels see {@link Nf4Levels}
     * @param owner owns the created tensors
     */
    static Nf4Matrices of(
            KernelLibrary library, Nf4Layout layout, ByteBuffer stored, DeviceTensor levels, TensorScope owner) {
        boolean onHost = library.memory().placement().sharesHostMemory();
        DeviceTensor words;
        try (DeviceTensor bits = library.memory()
                .viewBf16Bits(
                        part(stored, layout.codesOffset(), layout.keptOffset()),
                        layout.blocks(),
                        Nf4.BLOCK / Nf4Levels.CODES_PER_WORD)) {
            words = library.kernel("nf4_words").call(bits);
        }
        if (!onHost) {
            try (DeviceTensor view = words) {
                words = library.kernel("copy_like").call(view, library.deviceTemplate());
            }
        }
        owner.own(words);
        DeviceTensor scales =
                owner.own(library.toDevice(part(stored, 0, layout.codesOffset()), DType.F32, layout.blocks(), 1));
        // An empty buffer has no address, and this tensor also tells the kernel the type of its result.
        DeviceTensor kept = owner.own(
                layout.keptElements() == 0
                        ? library.toDevice(part(stored, 0, layout.keptType().bytes()), layout.keptType(), 1)
                        : library.toDevice(
                                part(stored, layout.keptOffset(), layout.bytes()),
                                layout.keptType(),
                                layout.keptElements()));
        Optional<Nf4Kernel> fused = library.nf4Kernel();
        long chunk = fused.isPresent()
                ? Nf4Kernel.CHUNK_ELEMENTS
                : Nf4Plan.chunkElements(onHost ? TrainSpec.Device.CPU : TrainSpec.Device.CUDA);
        DeviceTensor steps = owner.own(library.memory().integers(steps(layout, chunk)));
        Kernel expansion = fused.map(Nf4Kernel::expansion).orElseGet(() -> library.kernel("nf4_expand"));
        return new Nf4Matrices(expansion, List.of(words, scales, kept, levels, steps));
    }

    private static ByteBuffer part(ByteBuffer stored, long from, long to) {
        return stored.slice(Math.toIntExact(from), Math.toIntExact(to - from)).order(ByteOrder.LITTLE_ENDIAN);
    }

    /** Lists the kernel's steps. Neighbouring matrices with whole blocks are expanded together, in chunks. */
    private static long[] steps(Nf4Layout layout, long chunk) {
        List<Nf4Layout.Range> joined = new ArrayList<>();
        for (Nf4Layout.Range range : layout.ranges()) {
            Nf4Layout.Range last = joined.isEmpty() ? null : joined.get(joined.size() - 1);
            if (last != null
                    && last.quantized() == range.quantized()
                    && (!last.quantized() || last.length() % Nf4.BLOCK == 0)) {
                joined.set(
                        joined.size() - 1,
                        new Nf4Layout.Range(
                                last.offset(), last.length() + range.length(), last.quantized(), last.stored()));
            } else {
                joined.add(range);
            }
        }
        LongStream.Builder steps = LongStream.builder();
        for (Nf4Layout.Range range : joined) {
            for (long done = 0; done < range.length(); done += chunk) {
                steps.add(range.offset() + done)
                        .add(Math.min(chunk, range.length() - done))
                        .add(range.quantized() ? 1 : 0)
                        .add(range.stored() + (range.quantized() ? done / Nf4.BLOCK : done));
            }
        }
        return steps.build().toArray();
    }

    @Override
    public DeviceTensor expand() {
        return expansion.call(arguments.toArray(DeviceTensor[]::new));
    }
}

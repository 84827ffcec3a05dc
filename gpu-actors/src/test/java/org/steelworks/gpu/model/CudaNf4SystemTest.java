package org.steelworks.gpu.model;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.function.IntUnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.steelworks.core.model.Nf4Layout;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.AttentionSpec;
import org.steelworks.core.spec.FeedForwardSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.spec.TrainSpec.Kernels;
import org.steelworks.core.tensor.DType;
import org.steelworks.core.tensor.Nf4;
import org.steelworks.gpu.fixture.OnDevice;
import org.steelworks.gpu.fixture.StandIn;
import org.steelworks.gpu.kernel.HostCopy;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.kernel.Nf4Kernel;
import org.steelworks.gpu.kernel.Nf4Levels;
import org.steelworks.gpu.kernel.fused.FusedSource;
import org.steelworks.gpu.plan.Nf4Plan;
import org.steelworks.gpu.tensor.DeviceTensor;
import org.steelworks.gpu.tensor.Placement;
import org.steelworks.gpu.tensor.TensorScope;

/** Runs the fused kernel for NF4 on a GPU, and compares its bits with the stock kernel's and a plain loop's. */
@Tag("cuda")
class CudaNf4SystemTest {
    private static final String LAUNCHES = "launches of steel::nf4";

    /** The layer has 55 million weights, which is more than the stock kernel expands at a time. */
    private static final ParameterTable LARGE = ParameterTable.of(ModelSpec.builder()
            .vocabSize(19)
            .hiddenSize(2048)
            .layers(1)
            .maxPositions(16)
            .heads(16, 16)
            .attentionBias(AttentionSpec.Bias.NONE)
            .feedForward(FeedForwardSpec.swiGlu(6144))
            .build());

    @AfterEach
    void restoreTheStandIn() {
        StandIn.restore();
    }

    /**
     * The scales have every sign, exponent and leading fraction, with zeros, infinities and NaN. Their other bits are zero,
     * halfway between two bf16 values, or random. Each block has every code.
     */
    @ParameterizedTest
    @EnumSource(names = {"F32", "BF16"})
    void everyCodeWithEveryKindOfScaleHasTheBitsOfTheStockKernel(DType type) {
        int blocks = 3 << 16;
        Random random = new Random(1);
        Nf4Layout layout = layout(type, (long) blocks * Nf4.BLOCK);
        ByteBuffer stored = stored(layout, random, block -> {
            int[] lowBits = {0, 0x8000, random.nextInt(1 << 16)};
            return ((block / 3) << 16) | lowBits[block % 3];
        });
        for (int block = 0; block < blocks; block++) {
            stored.putLong((int) layout.codesOffset() + block * Nf4Layout.CODE_BYTES, 0xfedcba9876543210L);
        }

        withBothKernels((fused, stock) -> assertExact(fused, stock, layout, stored));
    }

    /** Matrices start and end anywhere within a quad, a block, a warp's words and a block of threads. */
    @ParameterizedTest
    @CsvSource({"F32, 0", "BF16, 1", "F32, 2", "BF16, 5"})
    void matricesOfAnyLengthHaveTheBitsOfTheStockKernelInEveryOrderOfThreads(DType type, long order) {
        StandIn.setThreadOrder(order);
        Random random = new Random(order);
        List<Nf4Layout> layouts = new ArrayList<>();
        for (long length : new long[] {1, 2, 3, 4, 5, 60, 63, 64, 65, 128, 508, 512, 513, 2044, 2048, 2049, 2052}) {
            layouts.add(layout(type, length));
        }
        for (int unit : new int[] {1, 2, 4, 64}) {
            for (int i = 0; i < 10; i++) {
                layouts.add(layout(
                        type,
                        random.longs(5, 1, 5000 / unit)
                                .map(units -> units * (random.nextInt(4) == 0 ? -unit : unit))
                                .toArray()));
            }
        }

        withBothKernels((fused, stock) -> layouts.stream()
                .filter(layout -> layout.blocks() > 0)
                .forEach(layout -> assertExact(fused, stock, layout, stored(layout, random))));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            Quad x[4]; | Quad x[4] = ;
            (codes >> (4 * k) & 15) | (codes >> (4 * (3 - k)) & 15)
            bits + 0x7fff + ((bits >> 16) & 1) | bits + 0x8000
            EACH(q) store(values, | EACH(q) if (first != 8192) store(values,
            memory<unsigned short>(tensor, one) = to_bf16(x.values[k]); | memory<unsigned short>(tensor, one) = 0;
            """)
    @Tag("stand-in")
    void aKernelThatDoesNotCompileOrIsWrongLeavesTheExpansionToTheStockKernel(String text, String replacement) {
        String source = Nf4Kernel.source().text();
        assertThat(source).contains(text);
        Nf4Layout layout = layout(DType.BF16, 4096, -3, 777);
        ByteBuffer stored = stored(layout, new Random(1));

        OnDevice.gpu(Kernels.FUSED).run(gpu -> {
            long openBefore = gpu.memory().openTensors();
            gpu.allowNf4Kernel(new FusedSource(source.replace(text, replacement)));
            assertThat(gpu.nf4Kernel()).isEmpty();
            StandIn.resetCounters();

            assertThat(expanded(gpu, layout, stored)).isEqualTo(plainLoop(layout, stored));
            assertThat(StandIn.stats().get(LAUNCHES)).isZero();
            assertThat(gpu.memory().openTensors()).isEqualTo(openBefore);
        });
    }

    @Test
    void theStockSetUsesTheKernelOnlyIfItIsAllowedAndKeepsItsName() {
        OnDevice.gpu(Kernels.STOCK).run(gpu -> {
            assertThat(gpu.nf4Kernel()).isEmpty();

            gpu.allowNf4Kernel();

            assertThat(gpu.nf4Kernel()).isPresent();
            assertThat(gpu.set()).isEqualTo(Kernels.STOCK);
            assertThat(gpu.fused()).isEmpty();
        });
    }

    @Test
    @StandIn.OnlyCounting
    void aLayerTakesOneLaunchAndNoMemoryBesideItself() {
        Nf4Layout layout = Nf4Layout.of(LARGE, DType.BF16).stream()
                .filter(each -> each.blocks() > 0)
                .findFirst()
                .orElseThrow();
        long values = layout.vector().length();
        long planned = new Nf4Plan(LARGE, TrainSpec.Precision.BF16_MIXED).expansionBytes(TrainSpec.Device.CUDA);
        // libtorch's allocator asks the driver for multiples of 2 MiB.
        long rounding = 2 << 20;

        withBothKernels((fused, stock) -> {
            StandIn.Stats ofKernel = count(fused, layout);
            assertThat(ofKernel.launches("")).isEqualTo(1);
            assertThat(ofKernel.get("growth")).isBetween(2.0 * values, 2.0 * values + rounding);
            assertThat(count(stock, layout).get("growth")).isBetween(2.0 * values + rounding, 1.0 * planned + rounding);
        });
    }

    /** Adds the growth of the device's memory to the counts of one expansion. */
    private static StandIn.Stats count(KernelLibrary gpu, Nf4Layout layout) {
        try (TensorScope scope = new TensorScope()) {
            LayerMatrices matrices = matrices(gpu, layout, ByteBuffer.allocateDirect((int) layout.bytes()), scope);
            gpu.memory().emptyCache();
            StandIn.resetCounters();
            double before = StandIn.stats().get("peak device bytes");
            matrices.expand().close();
            StandIn.Stats stats = StandIn.stats();
            stats.values().put("growth", stats.get("peak device bytes") - before);
            return stats;
        }
    }

    private interface Comparison {
        void run(KernelLibrary fused, KernelLibrary stock);
    }

    private static void withBothKernels(Comparison comparison) {
        OnDevice.gpu(Kernels.STOCK).run(fused -> {
            fused.allowNf4Kernel();
            try (KernelLibrary stock = KernelLibrary.open(Placement.CUDA)) {
                comparison.run(fused, stock);
            }
        });
    }

    /** All NaNs count as equal, because the stand-in's stock kernel has a CPU's NaN, and the fused kernel a GPU's. */
    private static void assertExact(KernelLibrary fused, KernelLibrary stock, Nf4Layout layout, ByteBuffer stored) {
        assertThat(fused.nf4Kernel()).isPresent();
        List<float[]> results = new ArrayList<>();
        StandIn.checkCounts(
                () -> results.add(expanded(stock, layout, stored)),
                counts -> assertThat(counts.get(LAUNCHES)).isZero());
        StandIn.checkCounts(
                () -> results.add(expanded(fused, layout, stored)),
                counts -> assertThat(counts.get(LAUNCHES)).isPositive());
        float[] ofStock = results.get(0);
        float[] actual = results.get(1);

        assertThat(Arrays.mismatch(actual, ofStock)).as("%s", layout.ranges()).isEqualTo(-1);
        assertThat(Arrays.mismatch(actual, plainLoop(layout, stored)))
                .as("%s", layout.ranges())
                .isEqualTo(-1);
    }

    /** A negative length stands for values that are not quantized. */
    private static Nf4Layout layout(DType type, long... lengths) {
        List<Nf4Layout.Range> ranges = new ArrayList<>();
        long offset = 0;
        long blocks = 0;
        long kept = 0;
        for (long length : lengths) {
            Nf4Layout.Range range =
                    new Nf4Layout.Range(offset, Math.abs(length), length > 0, length > 0 ? blocks : kept);
            ranges.add(range);
            offset += range.length();
            blocks += range.blocks();
            kept += length > 0 ? 0 : range.length();
        }
        // An expansion reads only the ranges.
        return new Nf4Layout(LARGE.vectors().get(0), ranges, type);
    }

    private static ByteBuffer stored(Nf4Layout layout, Random random) {
        return stored(layout, random, block -> Float.floatToIntBits(random.nextFloat()));
    }

    /** Codes and kept values are random. */
    private static ByteBuffer stored(Nf4Layout layout, Random random, IntUnaryOperator scaleBits) {
        byte[] bytes = new byte[(int) layout.bytes()];
        random.nextBytes(bytes);
        ByteBuffer stored = ByteBuffer.allocateDirect(bytes.length)
                .order(ByteOrder.LITTLE_ENDIAN)
                .put(0, bytes);
        for (int block = 0; block < layout.blocks(); block++) {
            stored.putInt(block * Float.BYTES, scaleBits.applyAsInt(block));
        }
        return stored;
    }

    private static LayerMatrices matrices(KernelLibrary gpu, Nf4Layout layout, ByteBuffer stored, TensorScope scope) {
        return Nf4Matrices.of(gpu, layout, stored, scope.own(Nf4Levels.table(gpu, Nf4Levels.memory())), scope);
    }

    private static float[] expanded(KernelLibrary gpu, Nf4Layout layout, ByteBuffer stored) {
        try (TensorScope scope = new TensorScope()) {
            DeviceTensor vector = scope.own(matrices(gpu, layout, stored, scope).expand());
            return HostCopy.floats(gpu, vector);
        }
    }

    private static float[] plainLoop(Nf4Layout layout, ByteBuffer stored) {
        boolean bf16 = layout.keptType() == DType.BF16;
        float[] values = new float
                [(int) layout.ranges().stream()
                        .mapToLong(Nf4Layout.Range::length)
                        .sum()];
        for (Nf4Layout.Range range : layout.ranges()) {
            for (int i = 0; i < range.length(); i++) {
                float value;
                if (range.quantized()) {
                    int index = (int) range.stored() * Nf4.BLOCK + i;
                    int code = (stored.get((int) layout.codesOffset() + index / 2) >> (index % 2 * 4)) & 0xF;
                    value = Nf4.level(code) * stored.getFloat(index / Nf4.BLOCK * Float.BYTES);
                } else {
                    int at = (int) (layout.keptOffset()
                            + (range.stored() + i) * layout.keptType().bytes());
                    value = bf16 ? Float.intBitsToFloat(stored.getShort(at) << 16) : stored.getFloat(at);
                }
                values[(int) range.offset() + i] = bf16 ? nearestBf16(value) : value;
            }
        }
        return values;
    }

    /** bf16 has 16 bits fewer than fp32. Math.rint rounds ties to even. */
    private static float nearestBf16(float value) {
        double unit = Math.scalb((double) Math.ulp(value), 16);
        return Float.isFinite(value) ? (float) (Math.rint(value / unit) * unit) : value;
    }
}

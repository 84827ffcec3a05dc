package org.steelworks.gpu.selftest;

import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.kernel.Nf4Kernel;
import org.steelworks.gpu.state.UnusedPages;
import org.steelworks.gpu.tensor.DeviceMissingException;
import org.steelworks.gpu.tensor.Placement;

/** Checks a device's determinism and accuracy, before it computes a run. Device thread only. */
public final class SelfTest {
    /**
     * An environment variable or system property for tests whose fake GPU does no real computation. If it is 1, any
     * repeatable results are accepted.
     */
    public static final String SKIP_COMPARISON = "STEEL_TEST_SKIP_GPU_COMPARISON";

    private static final String REFERENCE = "its value in fp32";

    private static final Logger LOG = LoggerFactory.getLogger(SelfTest.class);

    private SelfTest() {}

    public static SelfTestRule.Verdict run(KernelLibrary cpu, KernelLibrary device, SelfTestCase test) {
        return SelfTestRule.judge(
                SelfTestPasses.compute(device, test),
                SelfTestPasses.compute(device, test),
                SelfTestPasses.compute(cpu, test),
                test.precision());
    }

    /**
     * Runs the self-test and returns the digest of its results. Fused kernels first have to give their known answers.
     *
     * @throws DeviceMissingException if the device fails the test
     */
    public static Digest128 requirePass(KernelLibrary cpu, KernelLibrary device, SelfTestCase test) {
        if (device.fused().isPresent()) {
            KnownAnswers.failure(device).ifPresent(failure -> reject(failure, true));
        }
        SelfTestRule.Verdict verdict = run(cpu, device, test);
        verdict.failure().ifPresent(failure -> reject(failure, verdict.repeatable()));
        return verdict.digest();
    }

    /**
     * Checks that a GPU repeats the bits of a real micro-batch, and that it agrees with the stock kernels in fp32.
     *
     * @throws DeviceMissingException if the GPU fails the test
     */
    public static void requirePass(KernelLibrary cpu, KernelLibrary gpu, RealMicroBatch batch) {
        RealMicroBatch.Result first = batch.compute(gpu, 0);
        if (!first.digest().equals(batch.compute(gpu, 0).digest())) {
            reject("two computations of a real micro-batch gave different bits", false);
        }
        boolean fused = gpu.fused().isPresent();
        if (!fused
                && batch.precision() == TrainSpec.Precision.FP32
                && !batch.table().spec().hasNf4Base()) {
            // The reference would be the same computation.
            return;
        }
        RealMicroBatch compared = SelfTestSize.compared(batch, TrainSpec.Device.CUDA);
        try (KernelLibrary stock = fused ? KernelLibrary.open(Placement.CUDA) : null) {
            GradientCheck check = new GradientCheck(
                    compared,
                    fused ? stock : gpu,
                    draw -> draw == 0 && compared.equals(batch) ? first : compared.compute(gpu, draw));
            Map<String, Double> wrong = wrongOnGpu(check, cpu, SelfTestSize.compared(batch, TrainSpec.Device.CPU));
            SelfTestRule.describe(wrong, fused ? "the stock kernels' in fp32" : REFERENCE, batch.precision())
                    .ifPresent(failure -> reject("in a real micro-batch, " + failure, true));
        }
    }

    /**
     * Compares a small micro-batch with the CPU's in fp32. That finds the faults that both precisions of a GPU share.
     *
     * @throws DeviceMissingException if the GPU fails the test
     */
    public static void requireMatch(KernelLibrary cpu, KernelLibrary gpu, RealMicroBatch small) {
        Map<String, Double> wrong = wrongOnGpu(new GradientCheck(small, cpu, gpu), cpu, small);
        SelfTestRule.describe(wrong, "the CPU's", small.precision())
                .ifPresent(failure -> reject("in a small micro-batch, " + failure, true));
    }

    /**
     * Drops the fused kernel for NF4 unless a real micro-batch has the same bits with it and without it. No fingerprint
     * names that kernel, so a tolerance would let workers disagree.
     *
     * @throws IllegalStateException if the GPU reports a fault
     */
    public static void testNf4Kernel(KernelLibrary gpu, RealMicroBatch batch) {
        if (!batch.table().spec().hasNf4Base() || gpu.nf4Kernel().isEmpty()) {
            return;
        }
        Digest128 expected = batch.compute(gpu.withoutNf4Kernel(), 0).digest();
        try {
            if (!batch.compute(gpu, 0).digest().equals(expected)) {
                gpu.dropNf4Kernel("the kernel nf4 changes the bits of a real micro-batch");
            }
        } catch (RuntimeException e) {
            Nf4Kernel.rethrowFault(e);
            gpu.dropNf4Kernel(String.valueOf(e.getMessage()).lines().findFirst().orElse(""));
        }
    }

    /**
     * Tests a CPU's bf16 products on a real micro-batch. Returns a result that is wrong with them, and right with upcast
     * operands. The answer depends only on the micro-batch and on items of the fingerprint.
     */
    public static Optional<String> reasonToUpcast(KernelLibrary cpu, RealMicroBatch batch) {
        if (!batch.hasBf16Products(cpu)) {
            return Optional.empty();
        }
        RealMicroBatch compared = SelfTestSize.compared(batch, TrainSpec.Device.CPU);
        GradientCheck check = new GradientCheck(compared, cpu, cpu);
        Map<String, Double> wrong = check.wrongResults(cpu, compared);
        if (wrong.isEmpty()) {
            SelfTestRule.describe(check.beyondTolerance(GradientCheck.DRAWS), REFERENCE, batch.precision())
                    .ifPresent(failure -> LOG.warn(
                            "in the self-test, {}. Upcast operands do not help, so this model may need"
                                    + " train.precision: fp32",
                            failure));
        }
        if (SelfTestSize.referenceBytes(compared, TrainSpec.Device.CPU) > SelfTestSize.SPARE_BYTES) {
            // A frozen model is in shared memory, and would not reuse what the test has freed.
            UnusedPages.releaseFreed();
        }
        return SelfTestRule.describe(wrong, REFERENCE, batch.precision());
    }

    private static Map<String, Double> wrongOnGpu(GradientCheck check, KernelLibrary cpu, RealMicroBatch onCpu) {
        return skipsComparison() ? check.beyondTolerance(1) : check.wrongResults(cpu, onCpu);
    }

    private static boolean skipsComparison() {
        return "1".equals(System.getProperty(SKIP_COMPARISON, System.getenv(SKIP_COMPARISON)));
    }

    private static void reject(String failure, boolean repeatable) {
        if (!repeatable || !skipsComparison()) {
            throw new Failed(failure);
        }
        LOG.warn("the GPU failed its self-test, and is used because {} is set: {}", SKIP_COMPARISON, failure);
    }

    /** A GPU has failed its self-test. */
    public static final class Failed extends DeviceMissingException {
        private static final long serialVersionUID = 1L;

        private final String finding;

        private Failed(String finding) {
            super("the GPU failed its self-test: " + finding
                    + ". Run steel doctor --gpu on that machine for a full report");
            this.finding = finding;
        }

        public String finding() {
            return finding;
        }
    }
}

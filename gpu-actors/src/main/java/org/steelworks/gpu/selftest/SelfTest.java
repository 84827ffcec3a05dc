package org.steelworks.gpu.selftest;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.core.digest.Digest128;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.tensor.DeviceMissingException;
import org.steelworks.gpu.tensor.Placement;

/**
 * Checks a device's determinism and accuracy by running a test case twice on it and once on the CPU. Device thread
 * only.
 */
public final class SelfTest {
    /**
     * An environment variable or system property for tests whose fake GPU does no real computation. If it is 1, any
     * repeatable results are accepted.
     */
    public static final String SKIP_COMPARISON = "STEEL_TEST_SKIP_GPU_COMPARISON";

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
     * Checks that a GPU repeats the bits of a real micro-batch, and that fused kernels agree with the stock ones on it.
     *
     * @throws DeviceMissingException if the GPU fails the test
     */
    public static void requirePass(KernelLibrary gpu, RealMicroBatch batch) {
        RealMicroBatch.Result first = batch.compute(gpu);
        if (!first.digest().equals(batch.compute(gpu).digest())) {
            reject("two computations of a real micro-batch gave different bits", false);
        }
        if (gpu.fused().isPresent()) {
            try (KernelLibrary stock = KernelLibrary.open(Placement.CUDA)) {
                SelfTestRule.disagreement(first.samples(), batch.compute(stock).samples(), batch.precision())
                        .ifPresent(failure -> reject(failure, true));
            }
        }
    }

    private static void reject(String failure, boolean repeatable) {
        if (!repeatable || !"1".equals(System.getProperty(SKIP_COMPARISON, System.getenv(SKIP_COMPARISON)))) {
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

package org.steelworks.gpu.selftest;

import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.core.digest.Digest128;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.tensor.DeviceMissingException;

/** Computes a case twice on a device and once on the CPU. Device thread only. */
public final class SelfTest {
    /**
     * A variable or system property for tests in which the stand-in for a GPU only counts. With the value 1, a run accepts any
     * repeatable results.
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
     * The digest of the results of a device that passes.
     *
     * @throws DeviceMissingException when it does not pass
     */
    public static Digest128 require(KernelLibrary cpu, KernelLibrary device, SelfTestCase test) {
        SelfTestRule.Verdict verdict = run(cpu, device, test);
        Optional<String> failure = verdict.failure();
        if (failure.isPresent()
                && verdict.repeatable()
                && "1".equals(System.getProperty(SKIP_COMPARISON, System.getenv(SKIP_COMPARISON)))) {
            LOG.warn("the GPU failed its self-test, and is used because {} is set: {}", SKIP_COMPARISON, failure.get());
        } else if (failure.isPresent()) {
            throw new DeviceMissingException("the GPU failed its self-test: " + failure.get()
                    + ". Run steel doctor --gpu on that machine for a full report");
        }
        return verdict.digest();
    }
}

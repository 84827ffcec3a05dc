package org.steelworks.gpu.selftest;

import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.core.digest.Digest128;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.tensor.DeviceMissingException;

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
     * Runs the self-test and returns the digest of its results.
     *
     * @throws DeviceMissingException if the device fails the test
     */
    public static Digest128 requirePass(KernelLibrary cpu, KernelLibrary device, SelfTestCase test) {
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

package org.steelworks.gpu.train;

import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.core.generation.Fingerprint;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.spec.DistillSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.kernel.Bfloat16Matmuls;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.model.FingerprintItems;
import org.steelworks.gpu.selftest.RealMicroBatch;
import org.steelworks.gpu.selftest.SelfTest;
import org.steelworks.gpu.selftest.SelfTestCase;
import org.steelworks.gpu.selftest.TestedKernels;

/**
 * The kernels with which a worker computes a run's passes. Device thread only.
 *
 * @param fallback why a GPU has the stock kernels although it tried the fused ones, or why a CPU upcasts its bf16
 *     matmuls although it tried its own. Empty otherwise.
 * @param owned whether closing this object closes the library
 */
public record RunKernels(KernelLibrary library, Fingerprint fingerprint, Reason fallback, boolean owned)
        implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(RunKernels.class);

    /**
     * Opens the kernels for the run's device. A GPU has to pass its self-test, whose digest enters the fingerprint. That
     * digest catches numerical differences that the other items miss. A CPU whose bf16 matmuls fail their self-test
     * upcasts them, which the fingerprint records.
     *
     * @param host the CPU kernels, which the caller closes
     * @throws DeviceMissingException if the device is missing or cannot compute this run
     */
    public static RunKernels open(KernelLibrary host, RunSetup setup) {
        if (setup.train().device() != TrainSpec.Device.CUDA) {
            return SelfTest.reasonToUpcast(host, RealMicroBatch.of(setup))
                    .map(finding -> upcasting(host, setup, finding))
                    .orElseGet(() -> of(host, setup));
        }
        SelfTestCase test = selfTest(setup, setup.model());
        if (setup.train().distill().filter(DistillSpec::samplesAnswers).isPresent()) {
            test = test.with(SelfTestCase.Pass.GENERATION);
        }
        RealMicroBatch real = RealMicroBatch.of(setup);
        TestedKernels tested = TestedKernels.open(host, setup.kernels(), test, real);
        Map<String, String> items = items(tested.library(), setup);
        items.put("cuda.self_test", tested.digest().hex());
        try {
            if (setup.triesNf4KernelBesideStock()) {
                // The base is loaded later. A crash must come now, while a new run can still choose its kernels.
                tested.library().allowNf4Kernel();
                SelfTest.testNf4Kernel(tested.library(), real);
            }
            setup.train()
                    .distill()
                    .ifPresent(distill -> items.put(
                            "cuda.teacher_self_test",
                            SelfTest.requirePass(host, tested.library(), selfTest(setup, distill.teacher()))
                                    .hex()));
        } catch (RuntimeException e) {
            tested.library().close();
            throw e;
        }
        return new RunKernels(tested.library(), new Fingerprint(items), tested.fallback(), true);
    }

    private static RunKernels upcasting(KernelLibrary host, RunSetup setup, String finding) {
        LOG.warn("bf16 matmuls run on fp32 copies, because this CPU failed its self-test: {}", finding);
        Map<String, String> items = items(host, setup);
        items.put(Fingerprint.FAILED_MATMULS, "upcast");
        return new RunKernels(host.with(Bfloat16Matmuls.UPCAST), new Fingerprint(items), Reason.plain(finding), false);
    }

    private static SelfTestCase selfTest(RunSetup setup, ModelSpec model) {
        return SelfTestCase.ofRun(model, setup.train().precision(), setup.objective(), setup.sequenceLength())
                .withArithmetic(setup.arithmetic());
    }

    /** Takes kernels that the caller has opened, without a self-test. */
    static RunKernels of(KernelLibrary library, RunSetup setup) {
        return new RunKernels(library, new Fingerprint(items(library, setup)), Reason.NONE, false);
    }

    private static Map<String, String> items(KernelLibrary library, RunSetup setup) {
        return FingerprintItems.of(
                library, setup.model(), setup.train(), setup.objective(), setup.sequenceLength(), setup.arithmetic());
    }

    @Override
    public void close() {
        if (owned) {
            library.close();
        }
    }
}

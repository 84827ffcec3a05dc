package org.steelworks.gpu.train;

import java.util.Map;
import org.steelworks.core.generation.Fingerprint;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.spec.DistillSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.model.FingerprintItems;
import org.steelworks.gpu.selftest.RealMicroBatch;
import org.steelworks.gpu.selftest.SelfTest;
import org.steelworks.gpu.selftest.SelfTestCase;
import org.steelworks.gpu.selftest.TestedKernels;

/**
 * The kernels with which a worker computes a run's passes. Device thread only.
 *
 * @param fallback why the worker has the stock kernels although it tried the fused ones, or empty
 * @param owned whether closing this object closes the library
 */
public record RunKernels(KernelLibrary library, Fingerprint fingerprint, Reason fallback, boolean owned)
        implements AutoCloseable {
    /**
     * Opens the kernels for the run's device. A GPU has to pass its self-test, whose digest enters the fingerprint. That
     * digest catches numerical differences that the other items miss.
     *
     * @param host the CPU kernels, which the caller closes
     * @throws DeviceMissingException if the device is missing or cannot compute this run
     */
    public static RunKernels open(KernelLibrary host, RunSetup setup) {
        if (setup.train().device() != TrainSpec.Device.CUDA) {
            return of(host, setup);
        }
        SelfTestCase test = selfTest(setup, setup.model());
        if (setup.train().distill().filter(DistillSpec::samplesAnswers).isPresent()) {
            test = test.with(SelfTestCase.Pass.GENERATION);
        }
        TestedKernels tested = TestedKernels.open(host, setup.kernels(), test, RealMicroBatch.of(setup));
        Map<String, String> items = items(tested.library(), setup);
        items.put("cuda.self_test", tested.digest().hex());
        try {
            testNf4Kernel(tested.library(), setup);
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

    /** The base is loaded later. A crash must come now, while a new run can still choose its kernels. */
    private static void testNf4Kernel(KernelLibrary gpu, RunSetup setup) {
        if (setup.triesNf4KernelBesideStock()) {
            gpu.allowNf4Kernel();
        }
        if (setup.model().hasNf4Base()) {
            gpu.nf4Kernel();
        }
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

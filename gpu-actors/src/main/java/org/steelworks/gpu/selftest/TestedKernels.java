package org.steelworks.gpu.selftest;

import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.tensor.DeviceFault;
import org.steelworks.gpu.tensor.DeviceMissingException;
import org.steelworks.gpu.tensor.Placement;

/**
 * A GPU's kernels that have passed their self-test. Device thread only.
 *
 * @param library the kernels, which the caller closes
 * @param digest the digest of the small self-test's results
 * @param fallback why these are the stock kernels although the fused ones were tried, or empty
 */
public record TestedKernels(KernelLibrary library, Digest128 digest, Reason fallback) {
    private static final Logger LOG = LoggerFactory.getLogger(TestedKernels.class);

    /**
     * Opens and tests the requested kernels. With AUTO, the choice depends only on what the compiler and the GPU compute.
     * A fault of the GPU, or a lack of memory, is therefore no reason for the stock kernels.
     *
     * @param real null for a process that computes no gradients
     * @throws DeviceMissingException if the requested kernels fail. With AUTO, both sets have then failed.
     */
    public static TestedKernels open(
            KernelLibrary cpu, TrainSpec.Kernels requested, SelfTestCase small, RealMicroBatch real) {
        return open(cpu, requested, small, real, KernelLibrary::openFused);
    }

    static TestedKernels open(
            KernelLibrary cpu,
            TrainSpec.Kernels requested,
            SelfTestCase small,
            RealMicroBatch real,
            Supplier<KernelLibrary> fused) {
        if (requested == TrainSpec.Kernels.STOCK || requested == TrainSpec.Kernels.LIBTORCH) {
            return test(cpu, KernelLibrary.open(Placement.CUDA), small, real, Reason.NONE);
        }
        String failure;
        try {
            return test(cpu, fused.get(), small, real, Reason.NONE);
        } catch (RuntimeException | LinkageError e) {
            DeviceFault.of(e).ifPresent(fault -> {
                throw new IllegalStateException(fault.blamingFusedKernels().text(), e);
            });
            LOG.warn("the fused kernels failed", e);
            failure = e instanceof SelfTest.Failed failed
                    ? failed.finding()
                    : String.valueOf(e.getMessage()).lines().findFirst().orElse("");
        }
        // If the stock kernels fail too, their message names the GPU's real problem.
        TestedKernels stock = test(cpu, KernelLibrary.open(Placement.CUDA), small, real, Reason.plain(failure));
        if (requested == TrainSpec.Kernels.FUSED) {
            stock.library.close();
            throw new DeviceMissingException("the run needs the fused kernels, which failed here: " + failure
                    + ". Run steel doctor --gpu on that machine for a full report. A run with train.kernels: auto"
                    + " changes to the stock kernels if you resume it with --new-chapter. A run with"
                    + " train.kernels: fused cannot change: start one with auto in another folder");
        }
        return stock;
    }

    private static TestedKernels test(
            KernelLibrary cpu, KernelLibrary gpu, SelfTestCase small, RealMicroBatch real, Reason fallback) {
        try {
            Digest128 digest = SelfTest.requirePass(cpu, gpu, small);
            if (real != null) {
                // This comes first, so that a wrong expansion does not cost the whole fused set.
                SelfTest.testNf4Kernel(gpu, real);
                // The small case has no teacher, and one rank and base format. Stored fingerprints have its digest.
                if (real.table().spec().hasLora() || real.distill().isPresent()) {
                    SelfTest.requireMatch(cpu, gpu, SelfTestSize.scaledDown(real));
                }
                SelfTest.requirePass(cpu, gpu, real);
            }
            return new TestedKernels(gpu, digest, fallback);
        } catch (RuntimeException | LinkageError e) {
            gpu.close();
            throw e;
        }
    }
}

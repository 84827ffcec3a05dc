package org.steelworks.ops.admin.doctor;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Consumer;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.kernel.Nf4Kernel;
import org.steelworks.gpu.selftest.KnownAnswers;
import org.steelworks.gpu.selftest.RealMicroBatch;
import org.steelworks.gpu.selftest.SelfTest;
import org.steelworks.gpu.selftest.SelfTestCase;
import org.steelworks.gpu.selftest.SelfTestRule;
import org.steelworks.gpu.selftest.StepPart;
import org.steelworks.gpu.selftest.TrainingRate;
import org.steelworks.gpu.tensor.DeviceFault;

/**
 * Tests and times one set of GPU kernels. Device thread only.
 *
 * @param report receives the results
 */
record KernelCheck(KernelLibrary cpu, KernelLibrary gpu, ObjectNode report, Consumer<Finding> listener) {
    private static final String SEND_REPORT = "please open an issue with the report";
    private static final String KERNEL_FAILED = "a kernel failed; the report has its error";

    /** @param precisions those that the GPU supports, the fastest last */
    void run(List<TrainSpec.Precision> precisions) {
        if (gpu.fused().isPresent()) {
            record(report.putObject("known_answers"), "known answers", KnownAnswers.failure(gpu), "exact");
        }
        precisions.forEach(precision -> SelfTestCase.all(precision).forEach(this::selfTest));
        if (gpu.fused().isEmpty()) {
            precisions.forEach(
                    precision -> SelfTestCase.ofGeneralBlock(precision).forEach(this::selfTest));
        }
        if (gpu.fused().isPresent()) {
            nf4Kernel(precisions);
        }
        precisions.forEach(
                precision -> SelfTestCase.ofFineTuning(precision, gpu.set()).forEach(this::fineTuning));
        TrainSpec.Precision fastest = precisions.get(precisions.size() - 1);
        ObjectNode speed = report.putObject("speed");
        new SpeedCheck(cpu, gpu, fastest, speed, listener).run();
        if (speed.has("micro_batch")) {
            realMicroBatch(fastest, speed.get("micro_batch").asInt());
        }
    }

    private String prefix() {
        return gpu.fused().isPresent() ? "fused, " : "";
    }

    private void realMicroBatch(TrainSpec.Precision precision, int rows) {
        gpu.memory().emptyCache();
        RealMicroBatch batch =
                RealMicroBatch.of(TrainingRate.STEEL_LLM, precision, Arithmetic.NEWEST, rows, StepPart.SEQUENCE_LENGTH);
        Optional<String> failure = Optional.empty();
        try {
            SelfTest.requirePass(cpu, gpu, batch);
        } catch (SelfTest.Failed e) {
            failure = Optional.of(e.finding());
        }
        record(
                report.putObject("real_micro_batch"),
                "a micro-batch of Steel-LLM",
                failure,
                precision == TrainSpec.Precision.FP32 && gpu.fused().isEmpty()
                        ? "repeatable"
                        : "repeatable, and close to the stock kernels in fp32");
    }

    private void nf4Kernel(List<TrainSpec.Precision> precisions) {
        precisions.forEach(precision -> SelfTest.testNf4Kernel(gpu, SelfTestCase.onNf4(precision)));
        ObjectNode entry = report.putObject("nf4_kernel");
        Optional<String> failure = gpu.nf4KernelFailure();
        boolean tested = failure.isPresent() || gpu.nf4Kernel().isPresent();
        entry.put("tested", tested);
        if (tested) {
            record(entry, "the kernel for NF4", failure, "the bits of libtorch's operators");
        } else {
            listener.accept(Finding.ok(
                    "self-test",
                    prefix() + "the kernel for NF4: not tested, because " + Nf4Kernel.VARIABLE + " is off"));
        }
    }

    private void fineTuning(String model, RealMicroBatch batch) {
        ObjectNode entry = report.withArray("fine_tuning").addObject();
        entry.put("model", model).put("precision", batch.precision().key());
        Optional<String> failure = Optional.empty();
        try {
            SelfTest.requireMatch(cpu, gpu, batch);
        } catch (SelfTest.Failed e) {
            failure = Optional.of(e.finding());
        } catch (RuntimeException e) {
            entry.put("error", e.getMessage());
            if (DeviceFault.fatal().isDone()) {
                throw e;
            }
            failure = Optional.of(KERNEL_FAILED);
        }
        record(entry, batch.precision().key() + ", " + model, failure, "close to the CPU");
    }

    private void record(ObjectNode entry, String name, Optional<String> failure, String success) {
        entry.put("passed", failure.isEmpty()).put("failure", failure.orElse(null));
        listener.accept(failure.map(text -> Finding.missing("self-test", prefix() + name + ": " + text, SEND_REPORT))
                .orElse(Finding.ok("self-test", prefix() + name + ": " + success)));
    }

    private void selfTest(SelfTestCase test) {
        String name = prefix() + test.precision().key() + ", " + test.name() + ": ";
        ObjectNode entry = report.withArray("self_test").addObject();
        entry.put("model", test.name()).put("precision", test.precision().key());
        try {
            SelfTestRule.Verdict verdict = SelfTest.run(cpu, gpu, test);
            entry.put("digest", verdict.digest().hex()).put("repeatable", verdict.repeatable());
            entry.put("difference", verdict.maxRelativeError()).put("tolerance", verdict.tolerance());
            entry.put("furthest", verdict.worstResult()).put("independent", verdict.batchInvariant());
            listener.accept(verdict.failure()
                    .map(failure -> Finding.missing("self-test", name + failure, SEND_REPORT))
                    .orElse(Finding.ok(
                            "self-test",
                            name
                                    + String.format(
                                            Locale.ROOT,
                                            "repeatable, %.1e from the CPU",
                                            verdict.maxRelativeError()))));
        } catch (RuntimeException e) {
            entry.put("error", e.getMessage());
            if (DeviceFault.fatal().isDone()) {
                throw e;
            }
            listener.accept(Finding.missing("self-test", name + KERNEL_FAILED, SEND_REPORT));
        }
    }
}

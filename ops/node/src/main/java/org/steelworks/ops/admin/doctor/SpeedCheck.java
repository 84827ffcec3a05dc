package org.steelworks.ops.admin.doctor;

import static org.steelworks.gpu.selftest.StepPart.SEQUENCE_LENGTH;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.Locale;
import java.util.function.Consumer;
import org.steelworks.core.model.FlopCount;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.kernel.GemmRate;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.selftest.ExchangeTiming;
import org.steelworks.gpu.selftest.PassTiming;
import org.steelworks.gpu.selftest.StepPart;
import org.steelworks.gpu.selftest.TrainingRate;
import org.steelworks.gpu.tensor.DeviceFault;
import org.steelworks.gpu.tensor.FlatVectors;

/**
 * Times Steel-LLM's step and its parts with one library of GPU kernels. Device thread only.
 *
 * @param report receives the figures
 */
record SpeedCheck(
        KernelLibrary cpu,
        KernelLibrary gpu,
        TrainSpec.Precision precision,
        ObjectNode report,
        Consumer<Finding> listener) {
    /** Uses the largest micro-batch that fits, up to Steel-LLM's. */
    void run() {
        double peakFlops = GemmRate.measure(gpu, precision, System::nanoTime);
        report.put("precision", precision.key()).put("peak_flops", peakFlops);
        FlatVectors weights = TrainingRate.weights(ParameterTable.of(TrainingRate.STEEL_LLM), precision);
        for (int rows = StepPart.ROWS; rows >= 1; rows /= 2) {
            TrainingRate.Times pass;
            try {
                pass = TrainingRate.measure(gpu, weights, precision, rows, SEQUENCE_LENGTH, System::nanoTime);
            } catch (RuntimeException e) {
                if (DeviceFault.of(e).filter(DeviceFault::outOfMemory).isEmpty()) {
                    throw e;
                }
                continue;
            }
            reportThroughput(pass.tokensPerSecond(), rows, peakFlops);
            timeParts(pass, rows);
            return;
        }
        listener.accept(Finding.warning(
                "speed", "not measured: a model of 1.12 B parameters does not fit this GPU", "train smaller models"));
    }

    private void reportThroughput(double tokensPerSecond, int rows, double peakFlops) {
        double mfu = tokensPerSecond
                / SEQUENCE_LENGTH
                * FlopCount.ofSequence(TrainingRate.STEEL_LLM, SEQUENCE_LENGTH)
                / peakFlops;
        report.put("micro_batch", rows)
                .put("tokens_per_second", tokensPerSecond)
                .put("mfu", mfu);
        listener.accept(Finding.ok(
                "speed",
                String.format(
                        Locale.ROOT,
                        "%,.0f tokens/s forward and backward (Steel-LLM 1.12 B, %s kernels, %s, %d x %d), %.0f %% of %.0f TFLOP/s",
                        tokensPerSecond,
                        gpu.set().key(),
                        precision.key(),
                        rows,
                        SEQUENCE_LENGTH,
                        100 * mfu,
                        peakFlops / 1e12)));
    }

    private void timeParts(TrainingRate.Times pass, int rows) {
        int sequences = StepPart.MICRO_BATCHES * StepPart.ROWS;
        int threads = ExchangeTiming.hostThreads();
        report.putObject("step")
                .put("workers", StepPart.WORKERS)
                .put("sequences", sequences)
                .put("host_threads", threads);
        listener.accept(Finding.ok(
                "step",
                "the parts of Steel-LLM's step for one of " + StepPart.WORKERS + " workers: " + sequences
                        + " sequences, sums in bf16, " + threads + (threads == 1 ? " host thread" : " host threads")));
        new PassTiming(gpu, precision, rows, System::nanoTime).parts(pass).forEach(this::reportPart);
        // Both sets of kernels have the same copies, sums and update.
        if (gpu.fused().isEmpty()) {
            new ExchangeTiming(cpu, gpu, precision, System::nanoTime).parts().forEach(this::reportPart);
        }
    }

    private void reportPart(StepPart part) {
        ObjectNode entry =
                report.withObject("/step/parts").putObject(part.name()).put("seconds", part.seconds());
        String line = String.format(Locale.ROOT, "%-41s %7.3f s", part.description(), part.seconds());
        if (part.unit() != StepPart.Unit.NONE) {
            boolean flops = part.unit() == StepPart.Unit.FLOPS;
            String key = flops ? "flops" : "bytes";
            entry.put(key, part.work()).put(key + "_per_second", part.rate());
            double scale = flops ? 1e12 : 1e9;
            line += String.format(
                    Locale.ROOT,
                    " %7.1f %-5s at %6.1f %2$s/s",
                    part.work() / scale,
                    flops ? "TFLOP" : "GB",
                    part.rate() / scale);
        }
        listener.accept(Finding.ok("step", line));
    }
}

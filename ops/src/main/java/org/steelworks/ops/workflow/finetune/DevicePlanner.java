package org.steelworks.ops.workflow.finetune;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.steelworks.core.spec.ClusterSpec;
import org.steelworks.core.spec.DistillSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.RunKind;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.model.CudaSupportRule;
import org.steelworks.ops.run.report.ModelSizes;

/**
 * Chooses where and how a model is computed: the device, the precision, the threads and the CPU workers.
 *
 * @param deviceRequested whether the user specified the device
 */
record DevicePlanner(DraftReader reader, RunKind kind, Hardware hardware, boolean deviceRequested) {
    /** Falls back to the CPU if no GPU kernel supports the model or its teacher, unless the user asked for a GPU. */
    DevicePlanner supporting(RunSpec.Training run) {
        if (!hardware.hasGpus() || deviceRequested) {
            return this;
        }
        ModelSpec model = run.model().spec();
        Optional<ModelSpec> unsupported = Stream.concat(
                        Stream.of(model), run.train().distill().map(DistillSpec::teacher).stream())
                .filter(spec ->
                        hardware.gpuRefusal(spec, TrainSpec.Precision.FP32).isPresent())
                .findFirst();
        if (unsupported.isEmpty()) {
            return this;
        }
        reader.console()
                .println("Device: the CPU, because attention on a GPU does not support "
                        + (unsupported.get().equals(model) ? "this model" : "the teacher") + "'s head size of "
                        + CudaSupportRule.leastAlignedHeadSize(unsupported.get()));
        return new DevicePlanner(reader, kind, hardware.withoutGpus(), deviceRequested);
    }

    /** Refuses a model that cannot fit the GPU, or a teacher that cannot fit, before any weights are downloaded. */
    void requireMemory(ExampleFiles.Sample sample) {
        if (!hardware.hasGpus() && !reader.request().hasTeacher()) {
            return;
        }
        RunSpec.Training run = sample.recipe().training();
        FinetuneRule.Data oneToken = new FinetuneRule.Data(kind, 1, 1, List.of(1), 1);
        Planner.Basis smallest =
                basis(sample.draft(), ExampleFiles.ON_SAMPLE, run, FinetuneRule.Model.of(run), oneToken);
        smallest.rule().requireMemory(smallest.costs().ofShortAnswers());
    }

    /**
     * Adds the device's settings to a draft, and returns the rule for this model and data with the costs of its steps.
     *
     * @param probeOverrides recipe overrides that apply only while measuring
     */
    Planner.Basis basis(
            RecipeDraft draft,
            List<String> probeOverrides,
            RunSpec.Training run,
            FinetuneRule.Model model,
            FinetuneRule.Data data) {
        Request request = reader.request();
        int threads = threads(model);
        RecipeDraft placed = withPrecision(draft, run, model);
        StepCosts costs = new StepCosts(
                reader,
                hardware,
                hardware.local() ? placed.with("cluster.threads_per_worker", threads) : placed,
                probeOverrides,
                kind,
                run.model().spec().layers(),
                cpuWorkers(threads));
        Optional<ModelSpec> teacher = run.train().distill().map(DistillSpec::teacher);
        boolean choosesLayers = !request.setsLength() && !request.sets("lora.targets") && !request.sets("lora.layers");
        boolean mixesRows =
                teacher.filter(spec -> spec.feedForward().mixesPositions()).isPresent();
        return new Planner.Basis(
                new FinetuneRule(model, mixesRows ? data.withoutPacking() : data, request.method(), choosesLayers),
                costs,
                teacher.map(ModelSizes::parameters).orElse(0L));
    }

    private RecipeDraft withPrecision(RecipeDraft draft, RunSpec.Training run, FinetuneRule.Model model) {
        if (!hardware.hasGpus()) {
            // A tiny model's matmuls are too small to benefit from CPU bf16.
            return draft.with("train.precision", !model.isTiny() && hardware.cpuBf16() ? "bf16-mixed" : "fp32");
        }
        boolean hasBf16 =
                hardware.gpuRefusal(run, TrainSpec.Precision.BF16_MIXED).isEmpty();
        return draft.with("train.device", TrainSpec.Device.CUDA.key())
                .with("train.reduce_dtype", TrainSpec.ReduceDtype.BF16.key())
                .with("train.precision", hasBf16 ? "bf16-mixed" : "fp32");
    }

    /**
     * One multi-threaded worker needs only one copy of the model, and a small batch cannot keep a second worker busy. A
     * tiny model's matmuls are too small to benefit from multiple threads.
     */
    private int threads(FinetuneRule.Model model) {
        int cores = model.isTiny() ? 1 : Runtime.getRuntime().availableProcessors();
        return hardware.hasGpus()
                ? Math.max(
                        1,
                        Math.min(
                                ClusterSpec.CUDA_THREADS,
                                cores / hardware.gpus().size()))
                : (int) Math.max(
                        1,
                        cores / reader.userDraft().count(BatchRule.MIN_WORKERS).orElse(1));
    }

    /** LoRA workers share the frozen weights, and wait for each other once per step instead of once per operation. */
    private int cpuWorkers(int threads) {
        boolean userSetsLayout = reader.overrides().stream().anyMatch(setting -> setting.startsWith("cluster"))
                || Stream.of("cluster", "train.global_batch", "train.micro_batch", "train.accumulate")
                        .anyMatch(reader.request()::sets);
        return hardware.local() && !hardware.hasGpus() && threads % 2 == 0 && !userSetsLayout ? 2 : 1;
    }
}

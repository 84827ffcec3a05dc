package org.steelworks.ops.cli.lab;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.steelworks.core.recipe.ModelConfigReader;
import org.steelworks.core.spec.FeedForwardKind;
import org.steelworks.core.spec.MlpKind;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.tensor.GpuSetup;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.cli.console.HubArguments;
import org.steelworks.ops.lab.bench.Baseline;
import org.steelworks.ops.lab.bench.BenchModel;
import org.steelworks.ops.lab.bench.CheckpointBench;
import org.steelworks.ops.lab.bench.EvalBench;
import org.steelworks.ops.lab.bench.ExchangeBench;
import org.steelworks.ops.lab.bench.ExchangeComparison;
import org.steelworks.ops.lab.bench.GenerateBench;
import org.steelworks.ops.lab.bench.ModelTuningBench;
import org.steelworks.ops.lab.bench.NetworkExchangeBench;
import org.steelworks.ops.lab.bench.RolloutBench;
import org.steelworks.ops.lab.bench.ServeBench;
import org.steelworks.ops.lab.bench.TorchBaseline;
import org.steelworks.ops.lab.bench.TrainBench;
import org.steelworks.ops.lab.bench.TrainComparison;
import org.steelworks.ops.lab.bench.TuningBench;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.Spec;

/** {@code steel bench}: benchmarks this machine, optionally paired with a baseline such as PyTorch. */
@Command(
        name = "bench",
        description = "Benchmark training, inference and data processing. --baseline compares with PyTorch and"
                + " other Python tools.",
        mixinStandardHelpOptions = true,
        subcommands = {
            BenchDataCommands.Prepare.class,
            BenchDataCommands.Tokenize.class,
            BenchDataCommands.Pack.class,
            BenchS3Command.class
        },
        footer = {
            "",
            "A ratio is the Steelworks figure divided by the baseline figure of the same pair of runs."
                    + " The median over all pairs is printed. docs/reference/benchmarks.md describes the"
                    + " method and the results."
        })
public final class BenchCommand implements Runnable {
    @Spec
    private CommandSpec spec;

    /** The model size options that all model benchmarks share. */
    static final class Size {
        @Option(
                names = "--hidden",
                paramLabel = "N",
                description = "hidden_size; a multiple of 64 for eval, serve, sft and rollout"
                        + " (default: ${DEFAULT-VALUE}).")
        private int hidden = 512;

        @Option(names = "--layers", paramLabel = "N", description = "num_hidden_layers (default: ${DEFAULT-VALUE}).")
        private int layers = 8;

        @Option(names = "--vocab", paramLabel = "N", description = "vocab_size (default: ${DEFAULT-VALUE}).")
        private int vocabulary = 32000;
    }

    /** The length of the generated sequences. */
    static final class NewTokens {
        @Option(
                names = "--new-tokens",
                paramLabel = "N",
                description = "Tokens to generate per sequence (default: ${DEFAULT-VALUE}).")
        private int count = 64;
    }

    /** The model that is measured. */
    static final class Shape {
        @Mixin
        private Size size;

        @Option(names = "--heads", paramLabel = "N", description = "num_attention_heads (default: ${DEFAULT-VALUE}).")
        private int heads = 8;

        @Option(
                names = "--intermediate",
                paramLabel = "N",
                description = "intermediate_size (default: ${DEFAULT-VALUE}).")
        private int intermediate = 512;

        @Option(names = "--experts", paramLabel = "N", description = "n_experts (default: ${DEFAULT-VALUE}).")
        private int experts = 6;

        @Option(names = "--div", paramLabel = "N", description = "mlp_div_ratio (default: ${DEFAULT-VALUE}).")
        private int div = 4;

        @Option(names = "--ffn", paramLabel = "N", description = "FFN_type (default: ${DEFAULT-VALUE}).")
        private FeedForwardKind ffn = FeedForwardKind.SOFTMOE_V1;

        @Option(names = "--mlp", paramLabel = "N", description = "mlp_type (default: ${DEFAULT-VALUE}).")
        private MlpKind mlp = MlpKind.RAW;

        @Option(
                names = "--seq",
                paramLabel = "N",
                description = "Sequence length in tokens (default: ${DEFAULT-VALUE}).")
        private int sequence = 512;

        @Option(
                names = "--micro",
                paramLabel = "N",
                description = "Micro-batch size in sequences (default: ${DEFAULT-VALUE}).")
        private int micro = 4;

        @Option(
                names = "--accumulate",
                paramLabel = "N",
                description = "Gradient accumulation: micro-batches per step (default: ${DEFAULT-VALUE}).")
        private int accumulate = 2;

        private BenchModel model() {
            return new BenchModel(
                    size.hidden,
                    size.layers,
                    heads,
                    intermediate,
                    experts,
                    div,
                    ffn,
                    mlp,
                    size.vocabulary,
                    sequence,
                    micro,
                    accumulate);
        }
    }

    @Override
    public void run() {
        spec.commandLine().usage(spec.commandLine().getOut());
    }

    @Command(
            name = "train",
            description = "Measure the end-to-end throughput (tokens per second) and peak memory of steel train.",
            mixinStandardHelpOptions = true,
            footer = {
                "",
                "Baselines for --against: eager (default PyTorch), eager-malloc (with the allocator settings"
                        + " of Steelworks workers), compile and compile-malloc (torch.compile on each layer; needs a"
                        + " C++ compiler). With --workers 2 the baseline is DistributedDataParallel over Gloo, with one"
                        + " thread per process."
            })
    int train(
            @Mixin BenchRunner runner,
            @Mixin Shape shape,
            @Option(
                            names = "--case",
                            paramLabel = "fp32|bf16-mixed",
                            defaultValue = "fp32",
                            description = "Precision (default: ${DEFAULT-VALUE}).")
                    String precision,
            @Option(
                            names = "--device",
                            paramLabel = "cpu|cuda",
                            defaultValue = "cpu",
                            description = "Device for both Steelworks and the baseline (default: ${DEFAULT-VALUE}).")
                    String device,
            @Option(
                            names = "--against",
                            split = ",",
                            paramLabel = "BASELINE",
                            defaultValue = "eager,eager-malloc,compile",
                            description = "Baselines to run (default: ${DEFAULT-VALUE}).")
                    List<String> against,
            @Option(
                            names = "--workers",
                            paramLabel = "N",
                            defaultValue = "1",
                            description = "Number of worker processes (default: ${DEFAULT-VALUE}).")
                    int workers,
            @Option(
                            names = "--threads",
                            paramLabel = "T",
                            defaultValue = "2",
                            description =
                                    "Compute threads per worker (default: ${DEFAULT-VALUE}; one with --workers 2).")
                    int threads,
            @Option(
                            names = "--steps",
                            paramLabel = "N",
                            defaultValue = "5",
                            description = "Timed steps per run, after one warm-up step (default: ${DEFAULT-VALUE}).")
                    int steps)
            throws IOException {
        if (device.equals("cpu")) {
            GpuSetup.detect().cpuNotice("add --device cuda").ifPresent(runner::progress);
        }
        int threadsPerWorker = workers > 1 ? 1 : threads;
        TrainBench bench = new TrainBench(
                BenchRunner.home().resolve("steel"),
                shape.model(),
                precision,
                device,
                workers,
                threadsPerWorker,
                steps);
        List<Baseline> baselines = new ArrayList<>();
        against.forEach(name -> baselines.add(Baseline.of(name)));
        TorchBaseline torch = runner.torch();
        return runner.measure(
                torch, new TrainComparison(bench, torch, baselines, runner.pairs(), runner::progress)::run);
    }

    @Command(
            name = "allreduce",
            description = "Measure the gradient exchange between worker processes. Baseline: Gloo's all-reduce.",
            mixinStandardHelpOptions = true)
    int allreduce(
            @Mixin BenchRunner runner,
            @Option(
                            names = "--mb",
                            paramLabel = "MiB",
                            defaultValue = "64",
                            description = "Gradient size in MiB (default: ${DEFAULT-VALUE}).")
                    int mebibytes,
            @Option(
                            names = "--workers",
                            paramLabel = "N",
                            defaultValue = "2",
                            description = "Number of worker processes (default: ${DEFAULT-VALUE}).")
                    int workers,
            @Option(
                            names = "--rounds",
                            paramLabel = "N",
                            defaultValue = "40",
                            description = "Timed rounds per run, after the warm-up rounds (default: ${DEFAULT-VALUE}).")
                    int rounds,
            @Option(
                            names = "--network",
                            description = "Put each worker on its own lab machine, and measure in plain text and"
                                    + " encrypted. Needs root.")
                    boolean network)
            throws IOException {
        TorchBaseline torch = runner.torch();
        ExchangeBench bench = new ExchangeBench(mebibytes, workers, rounds);
        if (network && workers < 2) {
            throw new CommandFailure(CommandFailure.USAGE, "--network needs --workers 2 or more");
        }
        return runner.measure(
                torch,
                network
                        ? new NetworkExchangeBench(bench, torch, runner.pairs(), runner::progress)::run
                        : new ExchangeComparison(bench, torch, runner.pairs(), runner::progress)::run);
    }

    @Command(
            name = "checkpoint",
            description = "Measure saving and publishing a checkpoint. Baseline: torch.save.",
            mixinStandardHelpOptions = true)
    int checkpoint(@Mixin BenchRunner runner, @Mixin Shape shape) throws IOException {
        TorchBaseline torch = runner.torch();
        return runner.measure(torch, new CheckpointBench(shape.model(), torch, runner.pairs(), runner::progress)::run);
    }

    @Command(
            name = "generate",
            description = "Measure greedy generation with a KV cache: prefill, then decoding.",
            mixinStandardHelpOptions = true)
    int generate(
            @Mixin BenchRunner runner,
            @Mixin Shape shape,
            @Mixin NewTokens newTokens,
            @Option(
                            names = "--texts",
                            paramLabel = "N",
                            defaultValue = "1",
                            description = "Batch size: sequences generated in parallel (default: ${DEFAULT-VALUE}).")
                    int batchSize,
            @Option(
                            names = "--threads",
                            paramLabel = "T",
                            defaultValue = "2",
                            description = "Compute threads (default: ${DEFAULT-VALUE}).")
                    int threads)
            throws IOException {
        TorchBaseline torch = runner.torch();
        return runner.measure(
                torch,
                new GenerateBench(
                                shape.model(),
                                newTokens.count,
                                batchSize,
                                threads,
                                torch,
                                runner.pairs(),
                                runner::progress)::run);
    }

    /** The options for a Qwen2-architecture model, which every baseline supports. */
    static final class Qwen2Options {
        private static final int HEAD_SIZE = 64;
        private static final int POSITIONS = 1024;

        @Mixin
        private Size size;

        @Option(
                names = "--threads",
                paramLabel = "T",
                description = "Compute threads for both Steelworks and the baseline (default: ${DEFAULT-VALUE}).")
        private int threads = 1;

        private ModelSpec spec() {
            return new BenchModel(
                            size.hidden,
                            size.layers,
                            size.hidden / HEAD_SIZE,
                            3 * size.hidden,
                            1,
                            1,
                            FeedForwardKind.RAW,
                            MlpKind.RAW,
                            size.vocabulary,
                            POSITIONS,
                            1,
                            1)
                    .spec();
        }
    }

    @Command(
            name = "eval",
            description = "Measure 5-shot multiple-choice evaluation. Baseline: lm-eval with transformers.",
            mixinStandardHelpOptions = true)
    int eval(
            @Mixin BenchRunner runner,
            @Mixin Qwen2Options model,
            @Option(
                            names = "--questions",
                            paramLabel = "N",
                            defaultValue = "20",
                            description = "Number of synthetic questions per run (default: ${DEFAULT-VALUE}).")
                    int questions)
            throws IOException {
        TorchBaseline baseline = runner.modelBaseline();
        return runner.measure(
                baseline,
                new EvalBench(model.spec(), questions, model.threads, baseline, runner.pairs(), runner::progress)::run);
    }

    @Command(
            name = "serve",
            description = "Measure the inference server with one and with eight concurrent clients. Baselines:"
                    + " transformers and llama.cpp.",
            mixinStandardHelpOptions = true,
            footer = {
                "",
                "Rates cover whole responses, including prefill. A later letter's share measures prefix"
                        + " caching: the time to score each of a question's second to fourth choices over HTTP, divided"
                        + " by the time for the first."
            })
    int serve(
            @Mixin BenchRunner runner,
            @Mixin Qwen2Options model,
            @Option(
                            names = "--config",
                            paramLabel = "FILE",
                            description = "Measure a model with this config.json and random fp32 weights.")
                    Path config,
            @Mixin NewTokens newTokens)
            throws IOException {
        if (config != null) {
            refuseSizeOptions("--config");
        }
        ModelSpec measured = config == null ? model.spec() : ModelConfigReader.read(config);
        TorchBaseline baseline = runner.modelBaseline();
        return runner.measure(
                baseline,
                new ServeBench(measured, newTokens.count, model.threads, baseline, runner.pairs(), runner::progress)
                        ::run);
    }

    private void refuseSizeOptions(String modelOption) {
        ParseResult parsed = spec.commandLine().getParseResult().subcommand();
        if (Stream.of("--hidden", "--layers", "--vocab").anyMatch(parsed::hasMatchedOption)) {
            throw new CommandFailure(
                    CommandFailure.USAGE,
                    "--hidden, --layers and --vocab shape a random model: leave them out with " + modelOption);
        }
    }

    @Command(
            name = "sft",
            description = "Measure SFT throughput in trained tokens per second, with and without sequence packing."
                    + " Baseline: transformers.",
            mixinStandardHelpOptions = true,
            footer = {
                "",
                "With --model: measures the throughput and peak memory of fp32 SFT of that model, and"
                        + " compares them with the estimate of steel plan and with transformers, if it is installed."
                        + " --threads then defaults to all CPU cores."
            })
    int sft(
            @Mixin BenchRunner runner,
            @Mixin Qwen2Options model,
            @Option(
                            names = "--model",
                            converter = HubArguments.Model.class,
                            paramLabel = "MODEL",
                            description =
                                    "Pretrained model to measure instead of a random one: a Hugging Face folder or owner/name.")
                    Path pretrained,
            @Option(
                            names = "--lora",
                            paramLabel = "RANK",
                            defaultValue = "0",
                            description =
                                    "With --model: train a LoRA adapter of this rank instead of all weights. The baseline then needs peft.")
                    int rank,
            @Option(
                            names = "--seq",
                            paramLabel = "N",
                            defaultValue = "0",
                            description =
                                    "With --model: train on 2 examples of N tokens per step, instead of 8 short chats.")
                    int length,
            @Option(
                            names = "--packed",
                            description = "With --model: pack the 8 chats of a step into one row. The baseline runs"
                                    + " with padding, and with one chat at a time.")
                    boolean packed,
            @Option(
                            names = "--bf16",
                            description = "With --model: train in bf16-mixed. The baseline loads the model in bf16.")
                    boolean bf16,
            @Option(
                            names = "--steps",
                            paramLabel = "N",
                            defaultValue = "2",
                            description =
                                    "Number of timed steps. The batch size is 32, or 8 with --model (default: ${DEFAULT-VALUE}).")
                    int steps)
            throws IOException {
        Path steel = BenchRunner.home().resolve("steel");
        if (rank < 0 || (rank > 0 && pretrained == null)) {
            throw new CommandFailure(CommandFailure.USAGE, "--lora takes a positive rank, and needs --model");
        }
        if (bf16 && pretrained == null) {
            throw new CommandFailure(CommandFailure.USAGE, "--bf16 needs --model");
        }
        if (length != 0 && pretrained == null) {
            throw new CommandFailure(CommandFailure.USAGE, "--seq needs --model");
        }
        if (packed && (pretrained == null || length != 0)) {
            throw new CommandFailure(CommandFailure.USAGE, "--packed needs --model, and cannot be used with --seq");
        }
        if (pretrained != null) {
            ParseResult parsed = spec.commandLine().getParseResult().subcommand();
            refuseSizeOptions("--model");
            int threads = parsed.hasMatchedOption("--threads")
                    ? model.threads
                    : Runtime.getRuntime().availableProcessors();
            TorchBaseline transformers = runner.transformers();
            return runner.measure(
                    transformers,
                    new ModelTuningBench(
                            steel,
                            pretrained,
                            rank,
                            length,
                            packed,
                            bf16 ? TrainSpec.Precision.BF16_MIXED : TrainSpec.Precision.FP32,
                            threads,
                            steps,
                            transformers,
                            runner.pairs(1),
                            runner::progress)::run);
        }
        TorchBaseline baseline = runner.modelBaseline();
        return runner.measure(
                baseline,
                new TuningBench(steel, model.spec(), model.threads, steps, baseline, runner.pairs(), runner::progress)
                        ::run);
    }

    @Command(
            name = "rollout",
            description = "Measure GRPO rollouts (baselines: transformers and llama.cpp) and GRPO training steps"
                    + " (compared with the estimate of steel plan).",
            mixinStandardHelpOptions = true)
    int rollout(
            @Mixin BenchRunner runner,
            @Mixin Qwen2Options model,
            @Option(
                            names = "--completions",
                            paramLabel = "N",
                            defaultValue = "8",
                            description = "Group size: completions per prompt (default: ${DEFAULT-VALUE}).")
                    int completions,
            @Mixin NewTokens newTokens)
            throws IOException {
        TorchBaseline baseline = runner.modelBaseline();
        Path steel = BenchRunner.home().resolve("steel");
        return runner.measure(
                baseline,
                new RolloutBench(
                        steel,
                        model.spec(),
                        model.threads,
                        completions,
                        newTokens.count,
                        baseline,
                        runner.pairs(),
                        runner::progress)::run);
    }
}

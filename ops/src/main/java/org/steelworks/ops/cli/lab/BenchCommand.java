package org.steelworks.ops.cli.lab;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.steelworks.core.spec.FeedForwardKind;
import org.steelworks.core.spec.MlpKind;
import org.steelworks.core.spec.ModelSpec;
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

/** {@code steel bench}: measures this machine, alone or beside PyTorch in the same run. */
@Command(
        name = "bench",
        description =
                "Measure training, data and their parts, with --baseline beside the Python originals in the same run.",
        mixinStandardHelpOptions = true,
        subcommands = {BenchDataCommands.Prepare.class, BenchDataCommands.Tokenize.class, BenchDataCommands.Pack.class},
        footer = {
            "",
            "A ratio is steel's figure divided by the baseline's, taken within each pair; the median of the pairs is"
                    + " printed. docs/reference/benchmarks.md tells how the figures are made and what was found."
        })
public final class BenchCommand implements Runnable {
    @Spec
    private CommandSpec spec;

    /** The model that is measured. */
    static final class Shape {
        @Option(names = "--hidden", paramLabel = "N", description = "hidden_size (default: ${DEFAULT-VALUE}).")
        private int hidden = 512;

        @Option(names = "--layers", paramLabel = "N", description = "num_hidden_layers (default: ${DEFAULT-VALUE}).")
        private int layers = 8;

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

        @Option(names = "--vocab", paramLabel = "N", description = "vocab_size (default: ${DEFAULT-VALUE}).")
        private int vocabulary = 32000;

        @Option(names = "--seq", paramLabel = "N", description = "Tokens of a sequence (default: ${DEFAULT-VALUE}).")
        private int sequence = 512;

        @Option(
                names = "--micro",
                paramLabel = "N",
                description = "Sequences of a micro-batch (default: ${DEFAULT-VALUE}).")
        private int micro = 4;

        @Option(
                names = "--accumulate",
                paramLabel = "N",
                description = "Micro-batches of a step (default: ${DEFAULT-VALUE}).")
        private int accumulate = 2;

        private BenchModel model() {
            return new BenchModel(
                    hidden,
                    layers,
                    heads,
                    intermediate,
                    experts,
                    div,
                    ffn,
                    mlp,
                    vocabulary,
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
            description = "Tokens per second and peak memory of steel train, everything included.",
            mixinStandardHelpOptions = true,
            footer = {
                "",
                "Rivals of --against: eager (PyTorch as it ships), eager-malloc (with the allocator settings that our"
                        + " workers get), compile and compile-malloc (each layer compiled; needs a C++ compiler). With"
                        + " --workers 2 the baseline is DistributedDataParallel over Gloo with one thread each."
            })
    int train(
            @Mixin BenchPairs pairing,
            @Mixin Shape shape,
            @Option(
                            names = "--case",
                            paramLabel = "fp32|bf16-mixed",
                            defaultValue = "fp32",
                            description = "What to compute in (default: ${DEFAULT-VALUE}).")
                    String precision,
            @Option(
                            names = "--device",
                            paramLabel = "cpu|cuda",
                            defaultValue = "cpu",
                            description = "What computes, on both sides (default: ${DEFAULT-VALUE}).")
                    String device,
            @Option(
                            names = "--against",
                            split = ",",
                            paramLabel = "RIVAL",
                            defaultValue = "eager,eager-malloc,compile",
                            description = "Baselines to run (default: ${DEFAULT-VALUE}).")
                    List<String> against,
            @Option(
                            names = "--workers",
                            paramLabel = "N",
                            defaultValue = "1",
                            description = "Worker processes (default: ${DEFAULT-VALUE}).")
                    int workers,
            @Option(
                            names = "--threads",
                            paramLabel = "T",
                            defaultValue = "2",
                            description =
                                    "Kernel threads of a worker (default: ${DEFAULT-VALUE}; one with --workers 2).")
                    int threads,
            @Option(
                            names = "--steps",
                            paramLabel = "N",
                            defaultValue = "5",
                            description =
                                    "Timed steps of a run; one more is run before them (default: ${DEFAULT-VALUE}).")
                    int steps)
            throws IOException {
        int each = workers > 1 ? 1 : threads;
        TrainBench bench = new TrainBench(
                BenchPairs.home().resolve("steel"), shape.model(), precision, device, workers, each, steps);
        List<Baseline> rivals = new ArrayList<>();
        against.forEach(name -> rivals.add(Baseline.of(name)));
        TorchBaseline torch = pairing.torch();
        return pairing.measure(
                torch, new TrainComparison(bench, torch, rivals, pairing.pairs(), pairing::progress)::run);
    }

    @Command(
            name = "allreduce",
            description = "Gradient exchange between worker processes, beside Gloo's all-reduce.",
            mixinStandardHelpOptions = true)
    int allreduce(
            @Mixin BenchPairs pairing,
            @Option(
                            names = "--mb",
                            paramLabel = "MiB",
                            defaultValue = "64",
                            description = "Gradient in MiB (default: ${DEFAULT-VALUE}).")
                    int mebibytes,
            @Option(
                            names = "--workers",
                            paramLabel = "N",
                            defaultValue = "2",
                            description = "Worker processes (default: ${DEFAULT-VALUE}).")
                    int workers,
            @Option(
                            names = "--rounds",
                            paramLabel = "N",
                            defaultValue = "40",
                            description =
                                    "Timed rounds of a run; twenty more are run before them (default: ${DEFAULT-VALUE}).")
                    int rounds)
            throws IOException {
        TorchBaseline torch = pairing.torch();
        return pairing.measure(
                torch,
                new ExchangeComparison(
                        new ExchangeBench(mebibytes, workers, rounds), torch, pairing.pairs(), pairing::progress)::run);
    }

    @Command(
            name = "checkpoint",
            description = "Writing and publishing a checkpoint, beside torch.save.",
            mixinStandardHelpOptions = true)
    int checkpoint(@Mixin BenchPairs pairing, @Mixin Shape shape) throws IOException {
        TorchBaseline torch = pairing.torch();
        return pairing.measure(
                torch, new CheckpointBench(shape.model(), torch, pairing.pairs(), pairing::progress)::run);
    }

    @Command(
            name = "generate",
            description = "Greedy generation with a key-value cache: reading a prompt, then writing.",
            mixinStandardHelpOptions = true)
    int generate(
            @Mixin BenchPairs pairing,
            @Mixin Shape shape,
            @Option(
                            names = "--new-tokens",
                            paramLabel = "N",
                            defaultValue = "64",
                            description = "Tokens to write (default: ${DEFAULT-VALUE}).")
                    int newTokens,
            @Option(
                            names = "--texts",
                            paramLabel = "N",
                            defaultValue = "1",
                            description = "Texts to write side by side (default: ${DEFAULT-VALUE}).")
                    int texts,
            @Option(
                            names = "--threads",
                            paramLabel = "T",
                            defaultValue = "2",
                            description = "Threads of the kernels (default: ${DEFAULT-VALUE}).")
                    int threads)
            throws IOException {
        TorchBaseline torch = pairing.torch();
        return pairing.measure(
                torch,
                new GenerateBench(shape.model(), newTokens, texts, threads, torch, pairing.pairs(), pairing::progress)
                        ::run);
    }

    /** A model that every program knows: Qwen2's architecture. */
    static final class Known {
        private static final int HEAD = 64;
        private static final int POSITIONS = 1024;

        @Option(
                names = "--hidden",
                paramLabel = "N",
                description = "hidden_size, a multiple of 64 (default: ${DEFAULT-VALUE}).")
        private int hidden = 512;

        @Option(names = "--layers", paramLabel = "N", description = "num_hidden_layers (default: ${DEFAULT-VALUE}).")
        private int layers = 8;

        @Option(names = "--vocab", paramLabel = "N", description = "vocab_size (default: ${DEFAULT-VALUE}).")
        private int vocabulary = 32000;

        @Option(
                names = "--threads",
                paramLabel = "T",
                description = "Threads of the kernels, on both sides (default: ${DEFAULT-VALUE}).")
        private int threads = 1;

        private ModelSpec spec() {
            return new BenchModel(
                            hidden,
                            layers,
                            hidden / HEAD,
                            3 * hidden,
                            1,
                            1,
                            FeedForwardKind.RAW,
                            MlpKind.RAW,
                            vocabulary,
                            POSITIONS,
                            1,
                            1)
                    .spec();
        }
    }

    @Command(
            name = "eval",
            description = "Questions by letters with five examples, beside lm-eval with transformers.",
            mixinStandardHelpOptions = true)
    int eval(
            @Mixin BenchPairs pairing,
            @Mixin Known model,
            @Option(
                            names = "--questions",
                            paramLabel = "N",
                            defaultValue = "20",
                            description = "Questions of a run, which are made (default: ${DEFAULT-VALUE}).")
                    int questions)
            throws IOException {
        TorchBaseline programs = pairing.programs();
        return pairing.measure(
                programs,
                new EvalBench(model.spec(), questions, model.threads, programs, pairing.pairs(), pairing::progress)
                        ::run);
    }

    @Command(
            name = "serve",
            description = "The server for one client and for eight at once, beside transformers and llama.cpp.",
            mixinStandardHelpOptions = true,
            footer = {
                "",
                "Rates are those of whole answers, the reading of their prompts included. A later letter's share is what"
                        + " the second to fourth letter of a question take over HTTP, each, for one second of the first."
            })
    int serve(
            @Mixin BenchPairs pairing,
            @Mixin Known model,
            @Option(
                            names = "--new-tokens",
                            paramLabel = "N",
                            defaultValue = "64",
                            description = "Tokens of an answer (default: ${DEFAULT-VALUE}).")
                    int newTokens)
            throws IOException {
        TorchBaseline programs = pairing.programs();
        return pairing.measure(
                programs,
                new ServeBench(model.spec(), newTokens, model.threads, programs, pairing.pairs(), pairing::progress)
                        ::run);
    }

    @Command(
            name = "sft",
            description = "Learnt tokens per second of fine-tuning, one example a row and packed, beside transformers.",
            mixinStandardHelpOptions = true,
            footer = {
                "",
                "With --model: tokens per second and peak memory of SFT of that model in fp32, beside transformers where"
                        + " Python has it, and beside what steel plan predicts. --threads then defaults to all cores."
            })
    int sft(
            @Mixin BenchPairs pairing,
            @Mixin Known model,
            @Option(
                            names = "--model",
                            converter = HubArguments.Model.class,
                            paramLabel = "MODEL",
                            description =
                                    "Pretrained model to measure instead of a random one: a Hugging Face folder or owner/name.")
                    Path pretrained,
            @Option(
                            names = "--steps",
                            paramLabel = "N",
                            defaultValue = "2",
                            description = "Timed steps of 32 examples, of 8 with --model (default: ${DEFAULT-VALUE}).")
                    int steps)
            throws IOException {
        Path steel = BenchPairs.home().resolve("steel");
        if (pretrained != null) {
            ParseResult given = spec.commandLine().getParseResult().subcommand();
            if (Stream.of("--hidden", "--layers", "--vocab").anyMatch(given::hasMatchedOption)) {
                throw new CommandFailure(
                        CommandFailure.USAGE,
                        "--hidden, --layers and --vocab shape a random model: leave them out with --model");
            }
            int threads = given.hasMatchedOption("--threads")
                    ? model.threads
                    : Runtime.getRuntime().availableProcessors();
            TorchBaseline transformers = pairing.transformers();
            return pairing.measure(
                    transformers,
                    new ModelTuningBench(
                            steel, pretrained, threads, steps, transformers, pairing.pairs(1), pairing::progress)::run);
        }
        TorchBaseline programs = pairing.programs();
        return pairing.measure(
                programs,
                new TuningBench(steel, model.spec(), model.threads, steps, programs, pairing.pairs(), pairing::progress)
                        ::run);
    }

    @Command(
            name = "rollout",
            description = "Answers of a group, written side by side, beside transformers and llama.cpp; and steps that"
                    + " learn from them, beside what steel plan says.",
            mixinStandardHelpOptions = true)
    int rollout(
            @Mixin BenchPairs pairing,
            @Mixin Known model,
            @Option(
                            names = "--completions",
                            paramLabel = "N",
                            defaultValue = "8",
                            description = "Answers of a group (default: ${DEFAULT-VALUE}).")
                    int completions,
            @Option(
                            names = "--new-tokens",
                            paramLabel = "N",
                            defaultValue = "64",
                            description = "Tokens of an answer (default: ${DEFAULT-VALUE}).")
                    int newTokens)
            throws IOException {
        TorchBaseline programs = pairing.programs();
        Path steel = BenchPairs.home().resolve("steel");
        return pairing.measure(
                programs,
                new RolloutBench(
                        steel,
                        model.spec(),
                        model.threads,
                        completions,
                        newTokens,
                        programs,
                        pairing.pairs(),
                        pairing::progress)::run);
    }
}

package org.steelworks.ops.cli.data;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.steelworks.core.hub.DataPart;
import org.steelworks.data.pack.DocumentTexts;
import org.steelworks.data.tokenizer.TokenRates;
import org.steelworks.data.tokenizer.TokenizerTraining;
import org.steelworks.ops.cli.console.DataArguments;
import org.steelworks.ops.cli.console.HubArguments;
import org.steelworks.ops.cli.console.Invocation;
import org.steelworks.ops.cli.console.ProgressLine;
import org.steelworks.text.tokens.Tokenizer;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code steel tokenizer}: trains or inspects a tokenizer. */
@Command(
        name = "tokenizer",
        description = "Train a BPE tokenizer on your own text, or inspect a tokenizer.",
        mixinStandardHelpOptions = true,
        synopsisSubcommandLabel = "(train | show)")
public final class TokenizerCommand implements Runnable {
    @Spec
    private CommandSpec spec;

    @Override
    public void run() {
        throw new ParameterException(spec.commandLine(), "missing subcommand: train or show");
    }

    @Command(
            name = "train",
            description = {
                "Train a byte-level BPE tokenizer with Qwen's pre-tokenizer, special tokens and chat" + " template.",
                "The output folder loads in transformers. The merges equal those of Hugging Face's trainer on"
                        + " the same documents."
            },
            mixinStandardHelpOptions = true)
    int train(
            @Option(
                            names = "--in",
                            arity = "1..*",
                            required = true,
                            paramLabel = "PATH",
                            converter = DataArguments.PathOrHub.class,
                            description = "Files and folders of text, as for steel pack, preferably preprocessed."
                                    + DataArguments.HELP)
                    List<Path> in,
            @Mixin InputOptions inputOptions,
            @Option(
                            names = "--vocab-size",
                            required = true,
                            paramLabel = "N",
                            description = "Maximum vocabulary size, including the 3 special tokens.")
                    int vocabSize,
            @Option(names = "--out", required = true, paramLabel = "D", description = "Tokenizer folder to create.")
                    Path out,
            @Option(
                            names = "--min-frequency",
                            defaultValue = "0",
                            paramLabel = "N",
                            description =
                                    "Merge only pairs that occur at least this many times (default: ${DEFAULT-VALUE}).")
                    long minFrequency,
            @Option(
                            names = "--threads",
                            paramLabel = "T",
                            description = "Number of threads for counting words (default: the number of CPU cores).")
                    Integer threads,
            @Option(names = "--json", description = "Print the result as JSON.") boolean json)
            throws IOException {
        int threadCount = threads == null ? Runtime.getRuntime().availableProcessors() : threads;
        TokenizerTraining.Outcome outcome;
        try {
            outcome = train(new TokenizerTraining.Spec(
                    DataArguments.local(spec, in, DataPart.Kind.TEXT, null),
                    out,
                    vocabSize,
                    minFrequency,
                    threadCount,
                    inputOptions.read()));
        } catch (IllegalArgumentException e) {
            throw new ParameterException(spec.commandLine(), e.getMessage(), e);
        }
        PrintWriter err = spec.commandLine().getErr();
        outcome.notes().forEach(err::println);
        if (outcome.rejected() > 0) {
            err.println(outcome.rejected() + " rows or files have no text that can be read; the first: "
                    + outcome.firstRejects().get(0).describe());
        }
        if (outcome.counted() < outcome.documents()) {
            err.printf(
                    Locale.ROOT,
                    "Learned from %,d of the %,d documents, sampled evenly: more do not fit into memory.%n",
                    outcome.counted(),
                    outcome.documents());
        }
        if (outcome.tokens() < vocabSize) {
            err.printf(
                    Locale.ROOT,
                    "The text has no more pairs to merge: %,d tokens instead of %,d. More text gives more.%n",
                    outcome.tokens(),
                    vocabSize);
        }
        if (json) {
            ObjectNode node = JsonNodeFactory.instance.objectNode();
            node.put("documents", outcome.documents()).put("documents_counted", outcome.counted());
            node.put("tokens", outcome.tokens()).put("rejected", outcome.rejected());
            node.put("out", out.toString());
            spec.commandLine().getOut().println(node.toPrettyString());
        } else {
            spec.commandLine()
                    .getOut()
                    .printf(
                            Locale.ROOT,
                            "%,d tokens, learned from %,d documents: %s%n",
                            outcome.tokens(),
                            outcome.counted(),
                            out);
        }
        return 0;
    }

    private TokenizerTraining.Outcome train(TokenizerTraining.Spec trainingSpec) throws IOException {
        try (ProgressLine reading = Invocation.of(spec).progress("counting words");
                ProgressLine merging = Invocation.of(spec).progress("merging pairs")) {
            return TokenizerTraining.run(trainingSpec, new TokenizerTraining.Progress() {
                @Override
                public void reading(long bytes, long total) {
                    reading.show(bytes, total, "");
                }

                @Override
                public void merging(int tokens, int total) {
                    merging.show(tokens, total, String.format(Locale.ROOT, "%,d tokens", tokens));
                }
            });
        }
    }

    @Command(
            name = "show",
            description = "Show a tokenizer's vocabulary size and special tokens. With --in, also show characters per"
                    + " token.",
            mixinStandardHelpOptions = true)
    int show(
            @Parameters(
                            paramLabel = "D",
                            converter = HubArguments.Tokenizer.class,
                            description = HubArguments.TOKENIZER_HELP)
                    Path folder,
            @Option(
                            names = "--beside",
                            paramLabel = "D2",
                            converter = HubArguments.Tokenizer.class,
                            description = "Another tokenizer to compare with.")
                    Path comparisonFolder,
            @Option(
                            names = "--in",
                            arity = "1..*",
                            paramLabel = "PATH",
                            converter = DataArguments.PathOrHub.class,
                            description =
                                    "Text to measure on: files and folders, as for steel pack." + DataArguments.HELP)
                    List<Path> in,
            @Mixin InputOptions inputOptions,
            @Option(names = "--json", description = "Print JSON.") boolean json)
            throws IOException {
        List<Path> folders = comparisonFolder == null ? List.of(folder) : List.of(folder, comparisonFolder);
        List<Tokenizer> loadedTokenizers = new ArrayList<>();
        try (ProgressLine progress = Invocation.of(spec).progress("encoding")) {
            for (Path tokenizerDir : folders) {
                loadedTokenizers.add(Tokenizer.open(tokenizerDir));
            }
            List<TokenRates.Rate> rates = List.of();
            if (in != null) {
                DocumentTexts texts =
                        DocumentTexts.in(DataArguments.local(spec, in, DataPart.Kind.TEXT, null), inputOptions.read());
                rates = TokenRates.of(loadedTokenizers, texts, (bytes, total) -> progress.show(bytes, total, ""));
                texts.notes().forEach(progress::println);
            }
            progress.close();
            if (json) {
                spec.commandLine()
                        .getOut()
                        .println(node(folders, loadedTokenizers, rates).toPrettyString());
            } else {
                print(folders, loadedTokenizers, rates);
            }
        } finally {
            loadedTokenizers.forEach(Tokenizer::close);
        }
        return 0;
    }

    private static ObjectNode node(List<Path> folders, List<Tokenizer> loadedTokenizers, List<TokenRates.Rate> rates) {
        ObjectNode node = JsonNodeFactory.instance.objectNode();
        ArrayNode tokenizers = node.putArray("tokenizers");
        for (int i = 0; i < loadedTokenizers.size(); i++) {
            ObjectNode tokenizer = tokenizers.addObject();
            tokenizer.put("folder", folders.get(i).toString());
            tokenizer.put("tokens", loadedTokenizers.get(i).vocabularySize());
            tokenizer.put("digest", loadedTokenizers.get(i).digest());
            ObjectNode special = tokenizer.putObject("special");
            loadedTokenizers.get(i).specialTokens().byText().forEach(special::put);
        }
        ArrayNode texts = node.putArray("texts");
        for (TokenRates.Rate rate : rates) {
            ArrayNode tokens = texts.addObject()
                    .put("writing", rate.writingSystem())
                    .put("documents", rate.documents())
                    .put("characters", rate.characters())
                    .putArray("tokens");
            rate.tokens().forEach(tokens::add);
        }
        return node;
    }

    private void print(List<Path> folders, List<Tokenizer> loadedTokenizers, List<TokenRates.Rate> rates) {
        PrintWriter out = spec.commandLine().getOut();
        for (int i = 0; i < loadedTokenizers.size(); i++) {
            Tokenizer tokenizer = loadedTokenizers.get(i);
            out.printf(Locale.ROOT, "%s: %,d tokens%n", folders.get(i), tokenizer.vocabularySize());
            out.println("  special: "
                    + String.join(" ", tokenizer.specialTokens().byText().keySet()));
            out.println("  " + tokenizer.engine());
        }
        if (rates.isEmpty()) {
            return;
        }
        out.println();
        out.printf("%-12s %10s %14s %s%n", "text", "documents", "characters", "characters per token");
        for (TokenRates.Rate rate : rates) {
            StringBuilder rateText = new StringBuilder();
            for (int i = 0; i < loadedTokenizers.size(); i++) {
                rateText.append(String.format(
                        Locale.ROOT,
                        "%s%.2f (%s)",
                        i == 0 ? "" : ", ",
                        (double) rate.characters() / Math.max(1, rate.tokens().get(i)),
                        folders.get(i)));
            }
            out.printf(
                    Locale.ROOT,
                    "%-12s %,10d %,14d %s%n",
                    rate.writingSystem(),
                    rate.documents(),
                    rate.characters(),
                    rateText);
        }
    }
}

package org.steelworks.ops.workflow.quickstart;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletionException;
import org.steelworks.checkpoint.catalog.CheckpointFolder;
import org.steelworks.checkpoint.huggingface.ModelCard;
import org.steelworks.checkpoint.huggingface.ModelExport;
import org.steelworks.core.io.Disk;
import org.steelworks.core.tensor.DType;
import org.steelworks.data.clean.actor.PrepareRun;
import org.steelworks.data.clean.flow.PrepareReport;
import org.steelworks.data.clean.flow.PrepareSpec;
import org.steelworks.data.clean.flow.ProgressListener;
import org.steelworks.data.pack.PackRules;
import org.steelworks.data.pack.PackRun;
import org.steelworks.data.pack.PackSpec;
import org.steelworks.data.read.format.FieldRule;
import org.steelworks.data.shard.ShardIndex;
import org.steelworks.eval.inference.LanguageModel;
import org.steelworks.eval.inference.TextGenerator;
import org.steelworks.gpu.generate.Sampling;
import org.steelworks.ops.node.wiring.LocalNode;
import org.steelworks.ops.workflow.text.FittedLine;

/** Runs, times and reports the stages that both quickstarts share. */
final class Stages {
    private static final int SAMPLE_TOKENS = 40;

    private final Path dir;
    private final QuickstartConsole console;
    private final Map<Stage, Double> secondsByStage = new EnumMap<>(Stage.class);
    private final long startNs = System.nanoTime();

    Stages(Path dir, QuickstartConsole console) {
        this.dir = dir;
        this.console = console;
    }

    interface Work<T> {
        T run() throws Exception;
    }

    <T> T run(Stage stage, Work<T> work) throws Exception {
        console.progress(stage.title(), 0, new FittedLine());
        long fromNs = System.nanoTime();
        T result = work.run();
        secondsByStage.put(stage, (System.nanoTime() - fromNs) / 1e9);
        console.println(String.format(Locale.ROOT, "%s: done in %.1f s", stage.title(), secondsByStage.get(stage)));
        return result;
    }

    /** Returns the seconds since the quickstart started. */
    double elapsedSeconds() {
        return (System.nanoTime() - startNs) / 1e9;
    }

    PrepareReport clean(LocalNode node, PrepareSpec prepare) {
        PrepareRun run = PrepareRun.start(
                prepare,
                node.system(),
                ProgressListener.of(
                        console::println,
                        progress -> console.progress(
                                Stage.PREPARE.title(),
                                fraction(progress.bytesDone(), progress.bytesTotal()),
                                new FittedLine().add(progress.documents() + " documents"))));
        try {
            return run.report().toCompletableFuture().join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof RuntimeException cause ? cause : e;
        }
    }

    /**
     * Tokenizes the inputs with {@code dir/tokenizer} and packs them into shards in the given subfolder, unless that
     * subfolder already has a shard index.
     */
    ShardIndex pack(List<Path> inputs, String folder, int blockLength) throws IOException {
        Path shards = dir.resolve(folder);
        if (Files.exists(shards.resolve(ShardIndex.FILE))) {
            return ShardIndex.read(shards);
        }
        PackSpec pack = new PackSpec(
                inputs,
                dir.resolve("tokenizer"),
                shards,
                blockLength,
                PackSpec.AUTO_SIZE,
                new PackRules.Corrected(FieldRule.TEXT),
                Runtime.getRuntime().availableProcessors());
        return PackRun.run(
                        pack,
                        progress -> console.progress(
                                Stage.PACK.title(),
                                fraction(progress.bytesRead(), progress.bytesTotal()),
                                new FittedLine().add(progress.tokens() + " tokens")))
                .index();
    }

    private static double fraction(long done, long total) {
        return total == 0 ? 0 : (double) done / total;
    }

    /**
     * Exports to {@code dir/model} unless an export exists.
     *
     * @param doSample whether the exported model samples by default instead of decoding greedily
     */
    Path export(CheckpointFolder checkpoint, ModelCard card, boolean doSample) throws IOException {
        Path model = dir.resolve("model");
        if (!Files.exists(model.resolve("config.json"))) {
            ModelExport.Settings settings = new ModelExport.Settings(
                    DType.F32, ModelExport.DEFAULT_SHARD_BYTES, dir.resolve("tokenizer"), card, doSample);
            new ModelExport(settings).export(checkpoint, model);
        }
        return model;
    }

    /** Returns each prompt with the model's continuation, and closes the model. */
    static List<String> samples(LanguageModel model, List<String> prompts, Sampling sampling) throws IOException {
        try (model) {
            TextGenerator generator = new TextGenerator(model);
            List<String> samples = new ArrayList<>();
            for (String prompt : prompts) {
                // with one seed, all samples would draw the same random numbers
                Sampling promptSampling = sampling.withSeed(sampling.seed() + samples.size());
                TextGenerator.Settings settings =
                        new TextGenerator.Settings(SAMPLE_TOKENS, promptSampling, generator.defaultStopIds());
                samples.add(prompt
                        + generator
                                .complete(prompt, settings, piece -> {}, () -> false)
                                .text());
            }
            return samples;
        }
    }

    static String toSingleLine(String text) {
        return text.replaceAll("\\p{Cc}+", " ");
    }

    /** Writes {@code summary.json} with the times of the stages. */
    Path writeSummary(ObjectNode summary) throws IOException {
        ObjectNode times = summary.putObject("seconds");
        secondsByStage.forEach((stage, duration) -> times.put(stage.key(), duration));
        times.put("total", elapsedSeconds());
        return Disk.replace(dir.resolve("summary.json"), summary.toPrettyString() + "\n");
    }
}

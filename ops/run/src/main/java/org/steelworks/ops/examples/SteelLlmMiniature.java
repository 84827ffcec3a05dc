package org.steelworks.ops.examples;

import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.steelworks.core.io.Resources;

/**
 * Writes the working folder of the guide "Reproduce Steel-LLM" in miniature: generated raw data, a tokenizer, benchmarks,
 * and recipes for a CPU. The guide's commands run on it unchanged.
 */
public final class SteelLlmMiniature {
    private static final List<String> RECIPES =
            List.of("steel-pretrain.json", "steel-pretrain.yaml", "steel-sft.yaml", "steel-dpo.yaml");
    private static final List<String> FOLDERS = List.of("raw", "tokenizer", "benchmarks");
    /** The world's subjects that C-Eval has. CMMLU has all of them. */
    private static final Set<String> CEVAL_SUBJECTS = Set.of("high_school_biology", "high_school_geography");

    private static final int QUESTIONS_PER_SUBJECT = 12;

    private SteelLlmMiniature() {}

    /**
     * Writes the folder, and returns its entries.
     *
     * @throws FileAlreadyExistsException if one of them exists, since it may hold the real data
     */
    public static List<Path> write(Path dir) throws IOException {
        List<Path> entries = Stream.concat(FOLDERS.stream(), RECIPES.stream())
                .map(dir::resolve)
                .toList();
        ExampleFolder.requireNew(entries);
        Files.createDirectories(dir);
        CorpusFolder folder = new CorpusFolder(dir);
        World world = World.load();
        QuestionGenerator questions = new QuestionGenerator(world);
        writeBenchmarks(folder, world, questions);
        new PretrainingSamples(world, QuickstartCorpus.DEFAULT_SEED).write(folder);
        new TuningSamples(world, questions, QuickstartCorpus.DEFAULT_SEED).write(folder);
        for (String name : List.of("tokenizer/tokenizer.json", "tokenizer/tokenizer_config.json")) {
            folder.write(name, Resources.bytes(SteelLlmMiniature.class, "/quickstart/" + name));
        }
        for (String name : RECIPES) {
            folder.write(name, Resources.bytes(SteelLlmMiniature.class, "miniature/" + name));
        }
        return entries;
    }

    private static void writeBenchmarks(CorpusFolder folder, World world, QuestionGenerator questions)
            throws IOException {
        CounterRandom random = new CounterRandom(QuickstartCorpus.DEFAULT_SEED, "benchmarks");
        for (World.Subject subject : world.subjects()) {
            folder.writeBenchmark(
                    "benchmarks/cmmlu/test/" + subject.key() + ".csv",
                    CorpusFolder.CMMLU_HEADER,
                    questions.benchmarkItems(subject, QUESTIONS_PER_SUBJECT, random));
            if (CEVAL_SUBJECTS.contains(subject.key())) {
                folder.writeBenchmark(
                        "benchmarks/ceval/val/" + subject.key() + "_val.csv",
                        CorpusFolder.CEVAL_HEADER,
                        questions.benchmarkItems(subject, QUESTIONS_PER_SUBJECT, random));
            }
        }
    }
}

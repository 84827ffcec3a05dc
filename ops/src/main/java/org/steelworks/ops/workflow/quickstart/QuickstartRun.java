package org.steelworks.ops.workflow.quickstart;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.steelworks.checkpoint.huggingface.ModelCard;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.data.clean.flow.InputSet;
import org.steelworks.data.clean.flow.PrepareReport;
import org.steelworks.data.clean.flow.PrepareSpec;
import org.steelworks.data.clean.flow.ReportFile;
import org.steelworks.data.clean.recipe.OperatorRecipeReader;
import org.steelworks.data.clean.recipe.OperatorRegistry;
import org.steelworks.data.read.format.RawFormat;
import org.steelworks.data.shard.ShardIndex;
import org.steelworks.eval.inference.LanguageModel;
import org.steelworks.eval.inference.ModelDevice;
import org.steelworks.eval.run.EvalRun;
import org.steelworks.eval.run.EvalSpec;
import org.steelworks.eval.run.PromptOptions;
import org.steelworks.eval.score.ScoreReport;
import org.steelworks.eval.task.EvalTask;
import org.steelworks.gpu.generate.Sampling;
import org.steelworks.gpu.tensor.GpuSetup;
import org.steelworks.ops.examples.QuickstartCorpus;
import org.steelworks.ops.node.wiring.LocalNode;
import org.steelworks.ops.run.report.RunRecord;
import org.steelworks.ops.workflow.text.FittedLine;

/**
 * Runs the whole pipeline on the bundled corpus, from raw files to an evaluated model. Every stage leaves its result in
 * the folder, and complete stages are skipped, so {@code --resume} can continue a killed quickstart.
 */
public final class QuickstartRun {
    private static final List<String> DATASETS =
            List.of("conversations", "encyclopaedia", "exercises", "programs", "stories");
    /** The number of chat questions asked at the end. */
    private static final int QUESTIONS = 50;

    /** The accuracy of random guessing on the four-choice benchmark. */
    private static final double CHANCE = 0.25;

    private final QuickstartSpec spec;
    private final QuickstartConsole console;
    private final Path dir;
    private final Stages stages;
    private final QuickstartPipeline run;
    private QuickstartDevice device = QuickstartDevice.CPU;

    public QuickstartRun(QuickstartSpec spec, QuickstartConsole console) {
        this.spec = spec;
        this.console = console;
        this.dir = spec.dir().toAbsolutePath().normalize();
        this.stages = new Stages(dir, console);
        this.run = new QuickstartPipeline(dir, spec.workers(), console, stages);
    }

    /** Sets the device of a new recipe. */
    public QuickstartRun withDevice(QuickstartDevice chosen) {
        device = chosen;
        return this;
    }

    /** Runs all stages; returns the file with the summary. */
    public Path run() throws Exception {
        run.createFolder(spec.resume(), "corpus", "node");
        long seed = run.seed(spec.seed());
        return run.runOnNode(spec.port(), node -> runStages(node, seed));
    }

    private Path runStages(LocalNode node, long seed) throws Exception {
        PrepareReport prepareReport = prepareCorpus(node);
        console.println("  kept " + prepareReport.total().kept() + " of "
                + prepareReport.total().documents() + " documents, "
                + prepareReport.total().quarantined() + " bad records in quarantine");
        ShardIndex index = stages.run(Stage.PACK, this::pack);
        console.println(String.format(Locale.ROOT, "  %,d tokens", index.tokens()));
        Recipe recipe = QuickstartPipeline.readRecipe(
                QuickstartRecipe.writeTo(dir, index, spec.workers(), spec.steps(), seed, device));
        ModelCard card = new ModelCard("Steelworks quickstart", List.of("the bundled corpus"), List.of());
        DemoLanguage language = DemoLanguage.of(System.getenv());
        QuickstartPipeline.Trained trained = run.trainAndExport(
                recipe, language.prompt(), Sampling.GREEDY, card, () -> run.train(node, recipe, spec.kills()));
        Path model = trained.model();
        ScoreReport scores =
                stages.run(Stage.EVALUATE, () -> evaluate(model, trained.device(), dir.resolve("corpus/exam")));
        List<String> samples = run.samples(trained, List.of(language.prompt()), Sampling.GREEDY);
        Map<DemoLanguage, ChatQuiz> quizzes = stages.run(Stage.ASK, () -> ask(trained));
        ChatQuiz chinese = quizzes.get(DemoLanguage.CHINESE);
        ChatQuiz english = quizzes.get(DemoLanguage.ENGLISH);
        ChatQuiz quiz = quizzes.get(language);
        ObjectNode summary = run.summary(prepareReport, index, recipe, trained.sha256());
        RunRecord record = RunRecord.read(dir.resolve("run"));
        summary.put("kills", record.kills());
        ArrayNode recoveries = summary.putArray("recovery_seconds");
        record.recoverySeconds().forEach(recoveries::add);
        ObjectNode eval = summary.putObject("eval");
        scores.primaryScoreByTask().forEach(eval::put);
        eval.put("chance", CHANCE);
        summary.putObject("questions")
                .put("asked", quiz.questionCount())
                .put("right", chinese.correct())
                .put("right_in_english", english.correct())
                .put("known", quiz.firstCorrectQuestion());
        summary.put("answer", quiz.example());
        Path file = run.finish(
                summary,
                trained,
                samples,
                String.format(
                        Locale.ROOT,
                        ", benchmark %.0f %% (chance %.0f %%)",
                        100 * eval.path("cmmlu").asDouble(),
                        100 * CHANCE),
                List.of(
                        "Asked:   " + quiz.example(),
                        "         " + chinese.correct() + " of " + quiz.questionCount()
                                + " answers to such questions name the correct category in Chinese, and "
                                + english.correct()
                                + " in English.",
                        "         The questions and the benchmark ask for facts from the training text. They test recall, not general knowledge.",
                        "Weights: sha256 " + trained.sha256()));
        NextSteps.of(dir, spec.workers())
                .lines(
                        summary.path("questions").path("known").asText(),
                        language.prompt(),
                        recipe.training().train().seed(),
                        trained.device().isGpu() || !GpuSetup.detect().ready() ? "" : " --device cpu")
                .forEach(console::println);
        return file;
    }

    private static Map<DemoLanguage, ChatQuiz> ask(QuickstartPipeline.Trained trained) throws IOException {
        try (LanguageModel model = LanguageModel.load(trained.model(), null, trained.device())) {
            return Map.of(
                    DemoLanguage.CHINESE,
                    ChatQuiz.of(model, QuickstartCorpus.questions(QUESTIONS, QuickstartCorpus.DEFAULT_SEED)),
                    DemoLanguage.ENGLISH,
                    ChatQuiz.of(model, QuickstartCorpus.englishQuestions(QUESTIONS, QuickstartCorpus.DEFAULT_SEED)));
        }
    }

    /**
     * Generates and cleans the corpus. Keeps a corpus that is already packed, because another build may have generated
     * different text.
     */
    private PrepareReport prepareCorpus(LocalNode node) throws Exception {
        if (Files.exists(dir.resolve("shards").resolve(ShardIndex.FILE))) {
            Optional<PrepareReport> existingReport = ReportFile.read(dir.resolve("clean"));
            if (existingReport.isPresent()) {
                return existingReport.get();
            }
        }
        QuickstartCorpus.Output raw = stages.run(Stage.CORPUS, () -> corpus(dir.resolve("corpus")));
        console.println(
                "  " + raw.records() + " raw records in " + raw.files().size() + " files, including noisy ones");
        return stages.run(Stage.PREPARE, () -> prepare(node, raw.raw()));
    }

    private QuickstartCorpus.Output corpus(Path corpus) throws IOException {
        Files.createDirectories(corpus);
        return QuickstartCorpus.write(corpus, QuickstartCorpus.DEFAULT_SEED);
    }

    private PrepareReport prepare(LocalNode node, Path raw) {
        OperatorRecipeReader recipes = new OperatorRecipeReader(OperatorRegistry.standard());
        List<InputSet> sets = new ArrayList<>();
        for (String set : DATASETS) {
            String recipe = set.equals("programs") ? "quickstart-code" : "quickstart-text";
            sets.add(new InputSet(
                    set, List.of(raw.resolve(set)), RawFormat.AUTO, recipes.bundled(recipe), "bundled " + recipe));
        }
        PrepareSpec prepare =
                PrepareSpec.of(sets, dir.resolve("clean"), Runtime.getRuntime().availableProcessors());
        return stages.clean(node, prepare);
    }

    private ShardIndex pack() throws IOException {
        Path tokenizer = dir.resolve("tokenizer");
        Files.createDirectories(tokenizer);
        for (String file : List.of("tokenizer.json", "tokenizer_config.json")) {
            if (Files.exists(tokenizer.resolve(file))) {
                // keep it, because the folder's shards and runs depend on it
                continue;
            }
            try (InputStream in = QuickstartCorpus.class.getResourceAsStream("/quickstart/words/" + file)) {
                Files.copy(in, tokenizer.resolve(file), StandardCopyOption.REPLACE_EXISTING);
            }
        }
        List<Path> inputs = DATASETS.stream()
                .map(set -> dir.resolve("clean").resolve(set + ".jsonl"))
                .toList();
        return stages.pack(inputs, "shards", QuickstartRecipe.SEQUENCE_LENGTH + 1);
    }

    private ScoreReport evaluate(Path model, ModelDevice modelDevice, Path benchmark) throws IOException {
        // the corpus covers only a few of the benchmark's subjects
        EvalSpec eval = new EvalSpec(
                model,
                null,
                List.of(EvalTask.CMMLU),
                benchmark,
                dir.resolve("eval"),
                EvalSpec.ALL,
                0,
                null,
                modelDevice,
                new PromptOptions(false, false, true));
        return EvalRun.run(
                eval,
                (task, done, total) -> console.progress(
                        Stage.EVALUATE.title(),
                        total == 0 ? 0 : (double) done / total,
                        new FittedLine().add(done + "/" + total)));
    }
}

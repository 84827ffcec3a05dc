package org.steelworks.ops.lab.bench;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.sun.management.OperatingSystemMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.eval.inference.ModelDevice;
import org.steelworks.eval.run.EvalRun;
import org.steelworks.eval.run.EvalSpec;
import org.steelworks.eval.run.PromptOptions;
import org.steelworks.eval.task.ChoiceBenchmark;
import org.steelworks.eval.task.EvalTask;
import org.steelworks.eval.task.LetterTask;
import org.steelworks.eval.task.Style;

/**
 * Benchmarks few-shot multiple-choice scoring, as in {@code steel eval --style lm-eval}, against lm-eval with
 * transformers. All questions share the same examples. Fails unless both compute the same log-likelihoods.
 *
 * @param baseline {@code bench/model_baseline.py}; null for none
 */
public record EvalBench(
        ModelSpec spec,
        int questions,
        int threads,
        TorchBaseline baseline,
        int repetitions,
        Consumer<String> progress) {
    /** The maximum difference in log-likelihood, the usual tolerance for lm-eval results. */
    static final double TOLERANCE = 1e-4;

    private static final String BASELINE_NAME = "lm-eval";
    private static final int FEW_SHOT_EXAMPLES = 5;

    public EvalBench {
        if (questions < 2) {
            throw new BenchFailure(
                    "--questions " + questions + ": prefix caching can only be measured from the second question on");
        }
    }

    /**
     * One evaluation, excluding start-up.
     *
     * @param seconds the wall time for all questions
     * @param cpuSeconds the CPU time in seconds
     * @param scores the log-likelihoods of all answer letters, by question
     */
    record Sample(double seconds, double cpuSeconds, List<Double> scores) {}

    /** Runs the benchmark. Every repetition starts with an empty cache. */
    public ObjectNode run(Path folder) throws IOException {
        if (baseline != null && !baseline.installedLibraries(folder).contains(BASELINE_NAME)) {
            throw new BenchFailure(baseline.python()
                    + " has no lm-eval with transformers (pip install -r bench/requirements.txt): name an"
                    + " interpreter that has it with --python");
        }
        Path model = RandomModelExport.write(spec, folder);
        Path dataset = Files.createDirectories(folder.resolve("exam"));
        SyntheticQuestions.write(dataset, FEW_SHOT_EXAMPLES, questions, RandomModelExport.SEED);
        // Warm up the JIT.
        evaluate(model, dataset);
        PairedRuns<Sample> runs = new PairedRuns<>(sample -> "%.0f ms per question, %.0f ms of CPU time"
                .formatted(1e3 * sample.seconds / questions, 1e3 * sample.cpuSeconds / questions));
        List<Sample> ours = runs.add("steel", () -> evaluate(model, dataset));
        List<Sample> theirs = runs.addIf(baseline != null, BASELINE_NAME, () -> baselineSample(model, dataset, folder));
        runs.run(repetitions, progress);
        double difference = 0;
        for (int i = 0; i < theirs.size(); i++) {
            difference = Math.max(difference, difference(ours.get(i).scores, theirs.get(i).scores));
        }
        ObjectNode report = JsonNodeFactory.instance.objectNode();
        report.put("bench", "eval").put("threads", threads).put("pairs", repetitions);
        report.put("parameters", ParameterTable.of(spec).elements());
        report.put("questions", questions).put("examples", FEW_SHOT_EXAMPLES);
        put(report.putObject("steel"), ours);
        if (baseline != null) {
            ObjectNode baselineNode = report.putObject("baselines").putObject(BASELINE_NAME);
            put(baselineNode, theirs);
            // Divide their time by ours, so that higher is better as in the other benchmarks.
            ReportMetrics.put(baselineNode, "ratio", Median.ofRatios(theirs, ours, Sample::seconds));
            ReportMetrics.put(baselineNode, "processor_ratio", Median.ofRatios(theirs, ours, Sample::cpuSeconds));
            baselineNode.put("largest_difference", "%.1e".formatted(difference));
        }
        return report;
    }

    private Sample evaluate(Path model, Path dataset) throws IOException {
        PromptOptions promptOptions = new PromptOptions(false, false, false, true, Style.LM_EVAL, "");
        EvalSpec evalSpec = new EvalSpec(
                model,
                null,
                List.of(EvalTask.CMMLU),
                dataset,
                dataset,
                EvalSpec.ALL,
                FEW_SHOT_EXAMPLES,
                List.of(),
                ModelDevice.cpu(threads),
                promptOptions);
        OperatingSystemMXBean system = ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class);
        List<Sample> samples = new ArrayList<>();
        EvalRun.open(evalSpec, evaluation -> {
            List<Double> scores = new ArrayList<>();
            long startNs = System.nanoTime();
            long startCpuNs = system.getProcessCpuTime();
            for (Map.Entry<String, Long> task : evaluation.sampleCounts().entrySet()) {
                evaluation.compute(task.getKey(), 0, task.getValue(), (line, sample) -> {
                    for (JsonNode choice : line.path("filtered_resps")) {
                        scores.add(choice.get(0).asDouble());
                    }
                });
            }
            samples.add(new Sample(
                    (System.nanoTime() - startNs) / 1e9, (system.getProcessCpuTime() - startCpuNs) / 1e9, scores));
        });
        return samples.get(0);
    }

    private Sample baselineSample(Path model, Path dataset, Path folder) throws IOException {
        String subject = ChoiceBenchmark.CMMLU.nameOf(SyntheticQuestions.SUBJECT);
        JsonNode measured = baseline.run(
                List.of(
                        "--case",
                        BASELINE_NAME,
                        "--model",
                        model.toString(),
                        "--exam",
                        dataset.toString(),
                        "--description",
                        LetterTask.CMMLU_LM_EVAL.header(subject),
                        "--examples",
                        Integer.toString(FEW_SHOT_EXAMPLES),
                        "--threads",
                        Integer.toString(threads)),
                TorchBaseline.offlineEnvironment(folder),
                folder);
        List<Double> scores = new ArrayList<>();
        measured.path("scores").forEach(score -> scores.add(score.asDouble()));
        return new Sample(
                measured.path("seconds").asDouble(),
                measured.path("processor_seconds").asDouble(),
                scores);
    }

    /** Returns the largest difference between the scores, and fails if it exceeds the tolerance. */
    static double difference(List<Double> ours, List<Double> theirs) {
        if (ours.size() != theirs.size()) {
            throw new BenchFailure("steel scored " + ours.size() + " letters and lm-eval " + theirs.size()
                    + ": they did not get the same questions; please report it");
        }
        double largest = 0;
        for (int choice = 0; choice < ours.size(); choice++) {
            double difference = Math.abs(ours.get(choice) - theirs.get(choice));
            // The negated comparison also rejects NaN.
            if (!(difference <= TOLERANCE)) {
                throw new BenchFailure(
                        "letter %d of question %d has the log-likelihood %f here and %f in lm-eval, more than %s apart: different work cannot be compared; please report it"
                                .formatted(
                                        choice % 4 + 1,
                                        choice / 4 + 1,
                                        ours.get(choice),
                                        theirs.get(choice),
                                        TOLERANCE));
            }
            largest = Math.max(largest, difference);
        }
        return largest;
    }

    private void put(ObjectNode node, List<Sample> samples) {
        ReportMetrics.put(node, "ms_per_question", samples, sample -> 1e3 * sample.seconds / questions);
        ReportMetrics.put(node, "processor_ms_per_question", samples, sample -> 1e3 * sample.cpuSeconds / questions);
    }
}

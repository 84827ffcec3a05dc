package org.steelworks.ops.lab.bench;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.steelworks.core.io.Disk;
import org.steelworks.ops.jobs.prepare.InputNames;

/**
 * Runs several implementations of a data task on one corpus in alternation. Compares the speed and output of each with
 * those of the first, which is Steelworks.
 */
public final class DataComparison {
    private static final String STEEL = "steel";
    private static final int BLOCK_LENGTH = 2049;

    private final String bench;
    private final BenchCorpus corpus;
    private final Map<String, DataJob> jobs;
    private final int repetitions;
    private final Consumer<String> progress;

    private DataComparison(
            String bench, BenchCorpus corpus, Map<String, DataJob> jobs, int repetitions, Consumer<String> progress) {
        this.bench = bench;
        this.corpus = corpus;
        this.jobs = jobs;
        this.repetitions = repetitions;
        this.progress = progress;
    }

    /**
     * The programs to run.
     *
     * @param steel the launcher
     * @param python an interpreter with {@code bench/requirements.txt} installed, or null for no baseline
     * @param script {@code bench/data_baseline.py}
     */
    public record Tools(Path steel, String python, Path script) {
        public Tools {
            if (python != null && !Files.isReadable(script)) {
                throw new BenchFailure("the baseline script " + script + " cannot be read: name another with --script");
            }
        }
    }

    /**
     * Compares {@code steel prepare} on one and two cores with Data-Juicer on one. Data-Juicer is timed both for its
     * operators alone and as a whole command. Two independent pinned processes give the upper bound for two cores.
     */
    public static DataComparison prepare(
            Tools tools,
            BenchCorpus corpus,
            String recipe,
            Path baselineRecipe,
            int repetitions,
            Consumer<String> progress) {
        Map<String, DataJob> jobs = new LinkedHashMap<>();
        String documents = InputNames.of(List.of(corpus.file())).get(0) + ".jsonl";
        DataOutput.Reader steelOutputReader = out -> DataOutput.documents(out.resolve(documents));
        jobs.put(STEEL, DataJob.steel("0", prepareCommand(tools, corpus, recipe, 1), steelOutputReader));
        if (Runtime.getRuntime().availableProcessors() > 1) {
            jobs.put(
                    STEEL + "_two_threads",
                    DataJob.steel("0,1", prepareCommand(tools, corpus, recipe, 2), steelOutputReader));
            jobs.put(
                    STEEL + "_two_processes",
                    DataJob.inParallel(
                            DataJob.steel("0", prepareCommand(tools, corpus, recipe, 1), steelOutputReader),
                            DataJob.steel("1", prepareCommand(tools, corpus, recipe, 1), steelOutputReader)));
        }
        if (tools.python != null) {
            List<String> arguments = List.of(corpus.file().toString(), "--recipe", baselineRecipe.toString());
            DataOutput.Reader baselineOutputReader = out -> DataOutput.documents(out.resolve("clean.jsonl"));
            jobs.put(
                    "data_juicer_operators",
                    DataJob.python(tools.python, tools.script, arguments("prepare", arguments), baselineOutputReader));
            jobs.put(
                    "data_juicer",
                    DataJob.pythonWithStartup(
                            tools.python, tools.script, arguments("process", arguments), baselineOutputReader));
        }
        return new DataComparison("prepare", corpus, jobs, repetitions, progress);
    }

    private static List<String> prepareCommand(Tools tools, BenchCorpus corpus, String recipe, int threads) {
        return List.of(
                tools.steel.toString(),
                "prepare",
                "--in",
                corpus.file().toString(),
                "--recipe",
                recipe,
                "--threads",
                Integer.toString(threads),
                "--out",
                "{out}");
    }

    private static List<String> arguments(String first, List<String> others) {
        List<String> arguments = new ArrayList<>(List.of(first));
        arguments.addAll(others);
        return arguments;
    }

    /** Compares {@code steel tokenize} with Hugging Face tokenizers, on one thread each. */
    public static DataComparison tokenize(
            Tools tools, BenchCorpus corpus, Path tokenizer, int repetitions, Consumer<String> progress) {
        String shell = "mkdir '{out}' && '%s' tokenize --tokenizer '%s' --threads 1 < '%s' > '{out}/ids.jsonl'"
                .formatted(tools.steel, tokenizer, corpus.file());
        Task task = new Task("tokenize", "tokenizers", out -> DataOutput.ids(out.resolve("ids.jsonl")));
        return withTokenizer(task, tools, corpus, tokenizer, List.of("sh", "-c", shell), repetitions, progress);
    }

    /** Compares {@code steel pack} with one process of Steel-LLM's packer. */
    public static DataComparison pack(
            Tools tools, BenchCorpus corpus, Path tokenizer, int repetitions, Consumer<String> progress) {
        List<String> command = List.of(
                tools.steel.toString(),
                "pack",
                "--in",
                corpus.file().toString(),
                "--tokenizer",
                tokenizer.toString(),
                "--threads",
                "1",
                "--block",
                Integer.toString(BLOCK_LENGTH),
                "--blocks-per-shard",
                "1024",
                "--out",
                "{out}");
        Task task = new Task("pack", "original", out -> DataOutput.blocks(out, BLOCK_LENGTH));
        return withTokenizer(task, tools, corpus, tokenizer, command, repetitions, progress);
    }

    /** A task's name, its baseline's name, and the reader for both outputs. */
    private record Task(String name, String baselineName, DataOutput.Reader output) {}

    private static DataComparison withTokenizer(
            Task task,
            Tools tools,
            BenchCorpus corpus,
            Path tokenizer,
            List<String> command,
            int repetitions,
            Consumer<String> progress) {
        Map<String, DataJob> jobs = new LinkedHashMap<>();
        jobs.put(STEEL, DataJob.steel("0", command, task.output()));
        if (tools.python != null) {
            List<String> arguments =
                    List.of(task.name(), corpus.file().toString(), "--tokenizer", tokenizer.toString());
            jobs.put(task.baselineName(), DataJob.python(tools.python, tools.script, arguments, task.output()));
        }
        return new DataComparison(task.name(), corpus, jobs, repetitions, progress);
    }

    /**
     * Runs the comparison. A baseline's {@code ratio} is Steelworks' single-core throughput divided by the baseline's.
     * {@code speed_up} is Steelworks' multi-core throughput divided by its single-core throughput. Both are computed
     * per repetition. The report describes any difference in a baseline's output.
     *
     * @throws BenchFailure if Steelworks' own runs differ in output
     */
    public ObjectNode run(Path folder) throws IOException {
        Map<String, List<DataJob.Run>> runs = new LinkedHashMap<>();
        double megabytes = corpus.bytes() / 1e6;
        PairedRuns<DataJob.Run> paired = new PairedRuns<>(run -> "%.2f MB/s".formatted(megabytes / run.seconds())
                + difference(run, runs).map(text -> ", " + text).orElse(""));
        jobs.forEach((name, job) -> runs.put(name, paired.add(name.replace('_', ' '), () -> {
            Path jobFolder = Files.createDirectories(folder.resolve(name));
            DataJob.Run run = job.run(jobFolder);
            Disk.delete(jobFolder);
            Optional<String> difference = runs.get(STEEL).isEmpty() ? Optional.empty() : difference(run, runs);
            if (difference.isPresent() && isSteelworks(name)) {
                throw new BenchFailure(name + " " + difference.get() + "; please report it with the corpus");
            }
            return run;
        })));
        paired.run(repetitions, progress);
        ObjectNode report = JsonNodeFactory.instance.objectNode();
        report.put("bench", bench).put("pairs", repetitions);
        report.put("megabytes", ReportMetrics.round(megabytes)).put("documents", corpus.documents());
        runs.forEach((name, jobRuns) -> writeResults(report.putObject(name), name, jobRuns, runs));
        return report;
    }

    private static boolean isSteelworks(String name) {
        return name.startsWith(STEEL);
    }

    private static Optional<String> difference(DataJob.Run run, Map<String, List<DataJob.Run>> runs) {
        return run.output().differenceFrom(runs.get(STEEL).get(0).output(), STEEL);
    }

    private void writeResults(
            ObjectNode node, String name, List<DataJob.Run> jobRuns, Map<String, List<DataJob.Run>> runs) {
        double megabytes = corpus.bytes() / 1e6;
        ReportMetrics.put(node, "mb_per_second", jobRuns, run -> megabytes / run.seconds());
        node.put(
                "peak_mib",
                jobRuns.stream().mapToLong(DataJob.Run::peakBytes).max().orElse(0) >> 20);
        DataOutput output = jobRuns.get(0).output();
        ObjectNode outputNode = node.putObject("output");
        outputNode.put(output.of(), output.items().size()).put("digest", output.digest());
        if (name.equals(STEEL)) {
            return;
        }
        String difference = jobRuns.stream()
                .map(run -> difference(run, runs))
                .flatMap(Optional::stream)
                .findFirst()
                .orElse("");
        outputNode.put("same_as_steel", difference.isEmpty());
        if (!difference.isEmpty()) {
            outputNode.put("difference", difference);
        }
        if (isSteelworks(name)) {
            ReportMetrics.put(node, "speed_up", Median.ofRatios(runs.get(STEEL), jobRuns, DataJob.Run::seconds));
        } else {
            ReportMetrics.put(node, "ratio", Median.ofRatios(jobRuns, runs.get(STEEL), DataJob.Run::seconds));
        }
    }
}

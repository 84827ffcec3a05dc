package org.steelworks.ops.jobs.eval;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.BufferedReader;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.core.io.Daemons;
import org.steelworks.core.io.Futures;
import org.steelworks.core.recipe.Overrides;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.spec.EvaluationSpec;
import org.steelworks.core.spec.RunKind;
import org.steelworks.core.spec.Thinking;
import org.steelworks.eval.inference.ModelDevice;
import org.steelworks.eval.run.EvalRun;
import org.steelworks.eval.run.EvalSpec;
import org.steelworks.eval.run.ExampleOptions;
import org.steelworks.eval.run.OpenEvaluation;
import org.steelworks.eval.run.PromptOptions;
import org.steelworks.eval.score.ScoreReport;
import org.steelworks.eval.task.EvalTask;
import org.steelworks.eval.task.Style;
import org.steelworks.gpu.tensor.Placement;
import org.steelworks.ops.run.finetune.EvalRewards;
import org.steelworks.ops.run.recipe.RunRecipes;
import org.steelworks.ops.run.scores.EvalTrust;
import org.steelworks.ops.run.scores.RunScores;
import org.steelworks.ops.run.scores.ScoredChapters;

/**
 * The main class of a child process that evaluates samples, writes the final results, verifies a run's steps, computes
 * a run's report, or scores DPO pairs. It reads JSON lines from standard input, starting with a {@link Begin}, and exits when that stream ends.
 * {@link EvalProcess} is the parent's side.
 */
public final class EvalMain {
    /** The prefixes that identify the type of each line on standard output. */
    static final String METADATA_PREFIX = "about ";

    static final String SAMPLE_PREFIX = "sample ";
    static final String FAILURE_PREFIX = "failure ";
    static final String RESULTS_PREFIX = "published ";
    /** The whole line of a process that makes progress or waits for a request. */
    static final String ALIVE = "alive";

    static final Duration ALIVE_INTERVAL = Duration.ofSeconds(1);

    private static final Logger LOG = LoggerFactory.getLogger(EvalMain.class);

    /**
     * The first input line.
     *
     * @param recipe the resolved recipe text
     * @param out the results folder, which holds the journal
     * @param publish 0 to serve sample requests. Any other value makes the process write the final results, and is the
     *     evaluation's start time in epoch milliseconds.
     */
    record Begin(String recipe, String out, long publish) {
        int threads() throws IOException {
            Optional<ReportWork> report = ReportWork.parse(recipe);
            if (report.isPresent()) {
                return report.get().threads();
            }
            return ReferenceWork.parse(recipe)
                    .map(work -> work.settings().threads())
                    .orElseGet(() -> run().spec().cluster().threadsPerWorker());
        }

        Recipe run() {
            return RunRecipes.reader().read(recipe, "recipe", Path.of(out), Overrides.none());
        }
    }

    /** Each later input line: a request for the samples [from, to) of a task. */
    record SampleRequest(String task, long from, long to) {}

    private final BlockingQueue<String> lines = new LinkedBlockingQueue<>();
    private final PrintStream replies;
    private volatile boolean awaitsRequest;

    private EvalMain(PrintStream replies) {
        this.replies = replies;
    }

    /** Runs until standard input ends, or the results are written. */
    public static void main(String[] arguments) {
        PrintStream replies = new PrintStream(new FileOutputStream(FileDescriptor.out), false, StandardCharsets.UTF_8);
        // keeps library output out of the reply stream
        System.setOut(System.err);
        System.exit(new EvalMain(replies).run());
    }

    private int run() {
        Daemons.start("steel-orders", this::readStdin);
        Daemons.start("steel-alive", this::reportProgress);
        try {
            Begin begin = JSON.readValue(lines.take(), Begin.class);
            Optional<ReferenceWork> reference = ReferenceWork.parse(begin.recipe());
            if (reference.isPresent()) {
                reference.get().serve(this::nextRequest, this::send);
                return 0;
            }
            Optional<ReportWork> runReport = ReportWork.parse(begin.recipe());
            if (runReport.isPresent()) {
                runReport.get().serve(this::nextRequest, this::send);
                return 0;
            }
            Recipe run = begin.run();
            if (run.spec().kind() == RunKind.VERIFY) {
                VerifyWork.serve(run.verification(), this::nextRequest, this::send);
            } else if (begin.publish() != 0) {
                EvalSpec spec = spec(run, Path.of(begin.out()));
                ScoredChapters chapters = ScoredChapters.read(spec.model());
                ScoreReport report = EvalRun.finish(spec, begin.publish(), new EvalTrust(chapters));
                RunScores.add(spec, report, chapters, Clock.systemUTC()).ifPresent(LOG::warn);
                send(RESULTS_PREFIX + report.results());
            } else {
                EvalRun.open(spec(run, Path.of(begin.out())), this::serveRequests);
            }
            return 0;
        } catch (IOException | RuntimeException e) {
            LOG.error("the evaluation process failed", e);
            send(FAILURE_PREFIX + Futures.message(e).replaceAll("\\s*\n\\s*", " | "));
            return 1;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return 1;
        }
    }

    private SampleRequest nextRequest() throws IOException, InterruptedException {
        awaitsRequest = true;
        String line = lines.take();
        awaitsRequest = false;
        return JSON.readValue(line, SampleRequest.class);
    }

    private void reportProgress() {
        ProcessActivity activity = new ProcessActivity();
        while (true) {
            LockSupport.parkNanos(ALIVE_INTERVAL.toNanos());
            if (awaitsRequest || activity.hasProgressed()) {
                send(ALIVE);
            }
        }
    }

    private void readStdin() {
        try (BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))) {
            for (String line = in.readLine(); line != null; line = in.readLine()) {
                lines.add(line);
            }
        } catch (IOException e) {
            LOG.warn("reading standard input failed; exiting", e);
        }
        Runtime.getRuntime().halt(0);
    }

    private void serveRequests(OpenEvaluation evaluation) throws IOException {
        send(METADATA_PREFIX
                + new EvalMetadata(
                                evaluation.identity(),
                                evaluation.deviceProperties(),
                                evaluation.sampleCounts(),
                                evaluation.batchSizes())
                        .toJson());
        try {
            while (true) {
                SampleRequest request = nextRequest();
                evaluation.compute(
                        request.task(),
                        request.from(),
                        request.to(),
                        (line, sample) -> send(SAMPLE_PREFIX + sample + " " + line));
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void send(String line) {
        replies.print(line + "\n");
        replies.flush();
    }

    /** Converts a recipe of kind {@code eval} to an evaluation spec that writes its results to {@code out}. */
    public static EvalSpec spec(Recipe run, Path out) {
        EvaluationSpec evaluation = run.evaluation();
        return new EvalSpec(
                Path.of(evaluation.model()),
                evaluation.tokenizer() == null ? null : Path.of(evaluation.tokenizer()),
                evaluation.tasks().stream().map(EvalTask::of).toList(),
                Path.of(evaluation.data()),
                out,
                evaluation.limit() == 0 ? EvalSpec.ALL : evaluation.limit(),
                evaluation.fewShot(),
                null,
                new ModelDevice(
                        Placement.of(evaluation.device()),
                        run.spec().cluster().threadsPerWorker(),
                        evaluation.precision()),
                new PromptOptions(
                        evaluation.chat(),
                        evaluation.letters(),
                        evaluation.reasoned(),
                        evaluation.partial(),
                        Style.of(evaluation.style()),
                        evaluation.split().equals(EvaluationSpec.DEFAULT_SPLIT) ? "" : evaluation.split(),
                        EvalRewards.named(evaluation.reward()),
                        Thinking.AUTO,
                        ExampleOptions.DEFAULT));
    }

    /** Serializes a message as one JSON line. */
    static String line(Object message) {
        return JSON.<JsonNode>valueToTree(message).toString();
    }
}

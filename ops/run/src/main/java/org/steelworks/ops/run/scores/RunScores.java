package org.steelworks.ops.run.scores;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.steelworks.core.io.Disk;
import org.steelworks.eval.run.EvalSpec;
import org.steelworks.eval.score.ScoreReport;
import org.steelworks.eval.task.EvalTask;
import org.steelworks.ops.run.curves.RunPlots;
import org.steelworks.ops.run.curves.TensorBoardFile;
import org.steelworks.ops.run.folder.RunFolder;

/** Adds a checkpoint's scores to its run's {@code scores.jsonl}, TensorBoard events and {@code plots}. */
public final class RunScores {
    /**
     * A separate folder, because TensorBoard stops reading a file once its folder has a newer one, and the run is still
     * writing.
     */
    private static final String TENSORBOARD_SUBFOLDER = "eval";

    private static final Pattern CHECKPOINT = Pattern.compile("step-(\\d{8})");

    private RunScores() {}

    /**
     * Adds an evaluation's scores if its model is a run's checkpoint.
     *
     * @param chapters read before the evaluation loaded its model
     * @return a warning for the user if the scores could not be added
     */
    public static Optional<String> add(EvalSpec spec, ScoreReport report, ScoredChapters chapters, Clock clock) {
        Path model = Path.of(report.model()).toAbsolutePath().normalize();
        Path run = RunFolder.of(model);
        OptionalLong step = step(model);
        if (step.isEmpty() || !Files.isRegularFile(run.resolve(RunFolder.RECIPE))) {
            return Optional.empty();
        }
        try {
            long chapter = chapters.chapter(model, step.getAsLong());
            List<Score> added = ScoresFile.add(run, scores(step.getAsLong(), chapter, spec, report, clock));
            if (!added.isEmpty()) {
                exportCurves(run, added, clock);
            }
            return Optional.empty();
        } catch (IOException e) {
            return Optional.of("the run " + run
                    + " does not show these scores, because its files cannot be read or written:  " + e);
        }
    }

    /** Returns the step in the name of a checkpoint's folder, or empty for another name. */
    static OptionalLong step(Path checkpoint) {
        Matcher name = CHECKPOINT.matcher(checkpoint.getFileName().toString());
        return name.matches() ? OptionalLong.of(Long.parseLong(name.group(1))) : OptionalLong.empty();
    }

    private static List<Score> scores(long step, long chapter, EvalSpec spec, ScoreReport report, Clock clock) {
        List<Score> scores = new ArrayList<>();
        for (ScoreReport.PrimaryScore headline : report.primaryScores()) {
            for (EvalTask task : spec.tasks()) {
                if (headline.task().startsWith(task.key()) && Double.isFinite(headline.value())) {
                    scores.add(new Score(
                            step,
                            chapter,
                            headline.task(),
                            headline.metric(),
                            headline.value(),
                            headline.questions(),
                            EvalRequest.of(spec, task),
                            clock.instant()));
                }
            }
        }
        return scores;
    }

    private static void exportCurves(Path run, List<Score> added, Clock clock) throws IOException {
        Path folder = Disk.createInExisting(run.resolve("tensorboard")).resolve(TENSORBOARD_SUBFOLDER);
        try (TensorBoardFile events = TensorBoardFile.create(folder, "scores", clock)) {
            for (Score score : added) {
                events.writeScalars(score.step(), Map.of("eval/" + score.task(), score.value()));
            }
        }
        for (ScoreCurve curve : ScoreCurve.of(ScoresFile.inForce(run))) {
            RunPlots.write(
                    run.resolve("plots"), "eval_" + curve.task(), curve.toChartCurve(curve.task() + " over steps"));
        }
    }
}

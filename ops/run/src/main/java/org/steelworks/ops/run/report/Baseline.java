package org.steelworks.ops.run.report;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.steelworks.core.spec.RunKind;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.data.finetune.example.ExampleSplit;
import org.steelworks.eval.inference.ModelDevice;
import org.steelworks.gpu.tensor.Placement;

/** The starting model's results on the held-out data, with which a trained model is compared. */
public final class Baseline {
    private interface Repetition {
        HeldOutReport with(Path model, BestStep best) throws IOException, InterruptedException;
    }

    private final RunKind kind;
    private final Repetition repetition;

    private Baseline(RunKind kind, Repetition repetition) {
        this.kind = kind;
        this.repetition = repetition;
    }

    /**
     * Tries the starting model and the teacher, unless {@code split} has their results.
     *
     * @param split see {@link HeldOutQuestions} and {@link EpisodeTrials}
     * @param budgetSeconds the time of the whole fine-tuning, of which each model gets a fraction
     */
    public static Baseline measure(
            Path split, RunSpec.Training run, ModelDevice device, double budgetSeconds, TrialConsole console)
            throws IOException {
        if (EpisodeTrials.appliesTo(run)) {
            EpisodeTrials trials = new EpisodeTrials(split, run);
            HeldOutEpisodes before = trials.before(console, device, budgetSeconds);
            return new Baseline(
                    run.kind(),
                    (model, best) ->
                            new HeldOutReport.OfEpisodes(before, trials.after(model, device, before, console)));
        }
        HeldOutQuestions heldOut = new HeldOutQuestions(split, run);
        HeldOutAnswers before = heldOut.initialAnswers(console, device, budgetSeconds);
        Optional<HeldOutAnswers> teacher = heldOut.teacherAnswers(console, device, before);
        return new Baseline(run.kind(), (model, best) -> {
            List<ExampleSplit.Question> questions = heldOut.read();
            HeldOutAnswers after = before.generateAfterTraining(model, run, device, questions);
            return HeldOutReport.OfAnswers.of(run, BeforeAndAfter.of(best, run, questions, before, after, teacher));
        });
    }

    /** Returns the device on which this process generates text with a run's model. */
    public static ModelDevice deviceOf(RunSpec.Training run) {
        int threads = run.cluster().threadsPerWorker();
        return run.train().device() == TrainSpec.Device.CUDA
                ? new ModelDevice(Placement.CUDA, threads, run.train().precision())
                : ModelDevice.cpu(threads);
    }

    /**
     * @param dir the run's folder
     * @param model the model of the best step
     */
    public Comparison compare(Path dir, Path model, BestStep best) throws IOException, InterruptedException {
        HeldOutReport report = repetition.with(model, best);
        return new Comparison(
                best.step(),
                best.lastStep(),
                BestStep.overall(RunRecord.read(dir), kind).equals(Optional.of(best.step())),
                report.isWorse(),
                report.hasClasses(),
                report.lines(),
                report.json());
    }
}

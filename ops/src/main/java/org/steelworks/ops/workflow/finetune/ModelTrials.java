package org.steelworks.ops.workflow.finetune;

import java.io.IOException;
import java.util.Optional;
import java.util.function.DoubleSupplier;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.eval.inference.ModelDevice;
import org.steelworks.ops.run.report.Baseline;
import org.steelworks.ops.run.report.EpisodeTrials;
import org.steelworks.ops.run.report.HeldOutAnswers;
import org.steelworks.ops.run.report.HeldOutEpisodes;
import org.steelworks.ops.run.report.HeldOutQuestions;

/** Lets the starting model and the teacher answer the held-out questions while a run is planned. */
final class ModelTrials {
    private final DraftReader reader;
    private final boolean local;
    private final DoubleSupplier clock;
    private double answerSeconds;

    /** @param local whether the run trains on this machine */
    ModelTrials(DraftReader reader, boolean local, DoubleSupplier clock) {
        this.reader = reader;
        this.local = local;
        this.clock = clock;
    }

    /** Whether this machine can try the starting model. One that trains here always can. */
    boolean canTry(RunSpec.Training run) {
        return local || HeldOutQuestions.fitsCpu(run.model().spec());
    }

    HeldOutAnswers initialAnswers(RunSpec.Training run) throws IOException {
        double start = clock.getAsDouble();
        HeldOutAnswers answers = new HeldOutQuestions(reader.folder().split(), run)
                .initialAnswers(reader.console(), device(run), reader.request().seconds());
        answerSeconds += clock.getAsDouble() - start;
        return answers;
    }

    HeldOutEpisodes initialEpisodes(RunSpec.Training run) throws IOException {
        if (local) {
            reader.console().note("Playing held-out episodes with the starting model");
        }
        double start = clock.getAsDouble();
        HeldOutEpisodes episodes = new EpisodeTrials(reader.folder().split(), run)
                .before(reader.console(), device(run), reader.request().seconds());
        answerSeconds += clock.getAsDouble() - start;
        return episodes;
    }

    /** Returns empty if this machine cannot try both models. */
    Optional<HeldOutAnswers> teacherAnswers(RunSpec.Training run) throws IOException {
        return canTry(run)
                ? new HeldOutQuestions(reader.folder().split(), run)
                        .teacherAnswers(reader.console(), device(run), initialAnswers(run))
                : Optional.empty();
    }

    /** The time that the starting model took to answer. The exported model will take about as long. */
    double answerSeconds() {
        return answerSeconds;
    }

    private ModelDevice device(RunSpec.Training run) {
        return local
                ? Baseline.deviceOf(run)
                : ModelDevice.cpu(Runtime.getRuntime().availableProcessors());
    }
}

package org.steelworks.ops.cli.quickstart;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.function.DoubleSupplier;
import org.steelworks.core.job.JobScheduler;
import org.steelworks.core.job.JobState;
import org.steelworks.core.job.JobView;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.ops.cli.train.TimeRule;
import org.steelworks.ops.node.wiring.JobFollower;
import org.steelworks.ops.node.wiring.LocalNode;
import org.steelworks.ops.run.files.FolderRecipe;

/**
 * Trains with a folder's recipe until the time budget is used. When the {@link TimeRule} returns a different step
 * count, it stops the job, corrects the recipe, and resumes the run in a new job.
 */
final class TimedTraining {
    /** The speed is measured over at least this many seconds and {@link #MIN_STEPS} steps. */
    private static final double MIN_SECONDS = 3;

    private static final int MIN_STEPS = 3;
    /** The window for measuring the speed, as a fraction of the budget. */
    private static final double WINDOW = 0.1;

    private final Path dir;
    private final QuickstartPipeline run;
    private final QuickstartConsole console;
    private final TimeRule rule;
    private final DoubleSupplier clock;

    /** @param clock supplies the seconds of the budget used so far */
    TimedTraining(Path dir, QuickstartPipeline run, QuickstartConsole console, TimeRule rule, DoubleSupplier clock) {
        this.dir = dir;
        this.run = run;
        this.console = console;
        this.rule = rule;
        this.clock = clock;
    }

    /** Returns when the run has done all steps of its final recipe. */
    void train(LocalNode node, Recipe initialRecipe) throws IOException, InterruptedException {
        Recipe recipe = initialRecipe;
        while (true) {
            JobMonitor monitor = new JobMonitor(node, recipe.training().train());
            JobView finalStatus = run.runJob(node, recipe, monitor);
            if (finalStatus.state() != JobState.STOPPED || !monitor.stopped) {
                run.requireSuccess(finalStatus);
                return;
            }
            long completedSteps = FolderRecipe.steps(dir.resolve("run"));
            if (monitor.timeIsUp(completedSteps)) {
                console.println(String.format(Locale.ROOT, "  step %,d: the time is up", completedSteps));
                revise(completedSteps, monitor.train.steps());
                return;
            }
            long steps = rule.steps(monitor.positionAt(completedSteps));
            if (steps != monitor.train.steps()) {
                console.println(String.format(
                        Locale.ROOT,
                        "  step %,d: at the measured speed, %,d steps fit the time",
                        completedSteps,
                        steps));
                recipe = revise(steps, steps);
            }
        }
    }

    private Recipe revise(long steps, long decaySteps) throws IOException {
        Recipe recipe = QuickstartPipeline.readRecipe(OwnTextRecipe.updateSteps(dir, steps, decaySteps));
        FolderRecipe.replace(dir.resolve("run"), recipe.resolvedYaml());
        return recipe;
    }

    private record StepTime(long step, double seconds) {}

    /**
     * Displays a job's progress and measures its speed. Stops the job if the time is up or the step count needs
     * correcting.
     */
    private final class JobMonitor implements JobFollower.Listener {
        private final LocalNode node;
        private final TrainSpec train;
        private final TrainingStage display;
        private final Deque<StepTime> stepTimes = new ArrayDeque<>();
        private long step;
        private boolean stopped;

        JobMonitor(LocalNode node, TrainSpec train) {
            this.node = node;
            this.train = train;
            this.display = new TrainingStage(node::killWorker, console, train.steps(), new KillPlan(List.of()));
        }

        @Override
        public void replayHistory(JsonNode metrics) {
            display.replayHistory(metrics);
        }

        @Override
        public void step(JsonNode metrics) {
            display.step(metrics);
            step = metrics.path("step").asLong();
            double now = clock.getAsDouble();
            stepTimes.add(new StepTime(step, now));
            double window = Math.max(2 * MIN_SECONDS, WINDOW * rule.budgetSeconds());
            while (stepTimes.size() > 2 * MIN_STEPS
                    && now - stepTimes.getFirst().seconds() > window) {
                stepTimes.removeFirst();
            }
        }

        @Override
        public void event(JsonNode event) {
            display.event(event);
        }

        @Override
        public void state(JobView job) {
            if (stopped || stepTimes.isEmpty() || job.state().ended()) {
                return;
            }
            if (timeIsUp(step) || rule.steps(positionAt(step)) != train.steps()) {
                stopped = true;
                node.ask(replyTo -> new JobScheduler.Stop(job.id(), replyTo));
            }
        }

        /** A run is not cut short before its first validation, so that it has a held-out loss. */
        boolean timeIsUp(long completedSteps) {
            return rule.timeIsUp(positionAt(completedSteps))
                    && completedSteps >= train.validateEvery()
                    && completedSteps < train.steps();
        }

        TimeRule.Position positionAt(long completedSteps) {
            long steps = stepTimes.getLast().step() - stepTimes.getFirst().step();
            double seconds =
                    stepTimes.getLast().seconds() - stepTimes.getFirst().seconds();
            return new TimeRule.Position(
                    completedSteps,
                    train.steps(),
                    train.schedule().warmupSteps(),
                    train.schedule().decayFraction(),
                    steps >= MIN_STEPS && seconds >= MIN_SECONDS ? seconds / steps : Double.NaN,
                    clock.getAsDouble());
        }
    }
}

package org.steelworks.ops.workflow.train;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.function.DoubleSupplier;
import org.steelworks.core.job.JobAnswer;
import org.steelworks.core.job.JobScheduler;
import org.steelworks.core.job.JobState;
import org.steelworks.core.job.JobView;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.ops.node.wiring.JobFollower;
import org.steelworks.ops.node.wiring.LocalNode;
import org.steelworks.ops.run.recipe.FolderRecipe;

/**
 * Trains with a folder's recipe until the time budget is used. When the {@link TimeRule} returns a different step
 * count, it stops the job, corrects the recipe, and resumes the run in a new job.
 */
public final class TimedTraining {
    /** The speed is measured over at least this many seconds and {@link #MIN_STEPS} steps. */
    private static final double MIN_SECONDS = 3;

    private static final int MIN_STEPS = 3;
    private static final int MAX_JOBS = 100;
    /** The window for measuring the speed, as a fraction of the budget. */
    private static final double WINDOW = 0.15;

    /** After a correction, the speed is measured for this fraction of the budget, because the first steps are slow. */
    private static final double SETTLING_TIME = 0.03;

    /** A command's way to run a job and to show its progress. */
    public interface Jobs {
        /** Runs a recipe until its job ends. */
        JobView run(Recipe recipe, JobFollower.Listener listener) throws InterruptedException;

        JobFollower.Listener display(Recipe recipe);

        void println(String line);
    }

    /** Reads the current content of the recipe file. */
    @FunctionalInterface
    public interface RecipeSource {
        Recipe read() throws IOException;
    }

    private final RecipeSteps files;
    private final RecipeSource source;
    private final TimeRule rule;
    private final DoubleSupplier clock;

    /** @param clock supplies the seconds of the budget used so far */
    public TimedTraining(RecipeSteps files, RecipeSource source, TimeRule rule, DoubleSupplier clock) {
        this.files = files;
        this.source = source;
        this.rule = rule;
        this.clock = clock;
    }

    /** Trains until the run succeeds, fails or is stopped by the user, and returns the state of its last job. */
    public JobView train(LocalNode node, Recipe initialRecipe, Jobs jobs) throws IOException, InterruptedException {
        Recipe recipe = initialRecipe;
        double measuringSeconds = MIN_SECONDS;
        while (true) {
            TrainSpec train = recipe.training().train();
            JobMonitor monitor = new JobMonitor(node, train, jobs.display(recipe), measuringSeconds);
            JobView finalStatus = jobs.run(recipe, monitor);
            if (finalStatus.state() != JobState.STOPPED || !monitor.stopped) {
                return finalStatus;
            }
            // The job may have taken more steps while it stopped, so decide again.
            TimeRule.Position position = monitor.positionAt(FolderRecipe.steps(files.run()));
            if (rule.timeIsUp(position)) {
                jobs.println(String.format(Locale.ROOT, "  step %,d: the time is up", position.step()));
                files.change(Math.min(train.steps(), unusedStepCount(node, position.step() + 1)), train.steps());
                recipe = source.read();
                return jobs.run(recipe, jobs.display(recipe));
            }
            long steps = rule.steps(position);
            if (steps != train.steps()) {
                jobs.println(String.format(
                        Locale.ROOT,
                        "  step %,d: at the measured speed, %,d steps fit the time%s",
                        position.step(),
                        steps,
                        steps == rule.maxSteps() ? "; more would memorize the data" : ""));
                files.change(steps, steps);
                recipe = source.read();
            }
            measuringSeconds = Math.max(MIN_SECONDS, SETTLING_TIME * rule.budgetSeconds());
        }
    }

    /** A job is identified by its step count, so a job with another decay must not have the count of an earlier one. */
    private static long unusedStepCount(LocalNode node, long minimum) {
        JobAnswer.Listed listed =
                (JobAnswer.Listed) node.ask(replyTo -> new JobScheduler.ListJobs(null, MAX_JOBS, replyTo));
        List<Long> used = listed.jobs().stream().map(JobView::steps).toList();
        long steps = minimum;
        while (used.contains(steps)) {
            steps++;
        }
        return steps;
    }

    private record StepTime(long step, double seconds) {}

    /**
     * Displays a job's progress and measures its speed. Stops the job if the time is up or the step count needs
     * correcting.
     */
    private final class JobMonitor implements JobFollower.Listener {
        private final LocalNode node;
        private final TrainSpec train;
        private final JobFollower.Listener display;
        private final double measuringSeconds;
        private final Deque<StepTime> stepTimes = new ArrayDeque<>();
        private long step;
        private boolean stopped;

        JobMonitor(LocalNode node, TrainSpec train, JobFollower.Listener display, double measuringSeconds)
                throws IOException {
            this.node = node;
            this.train = train;
            this.display = display;
            this.measuringSeconds = measuringSeconds;
            this.step = FolderRecipe.steps(files.run());
        }

        @Override
        public void replayHistory(JsonNode metrics) {
            display.replayHistory(metrics);
        }

        @Override
        public void step(JsonNode metrics) {
            display.step(metrics);
            long reportedStep = metrics.path("step").asLong();
            // After a crash, the job repeats steps whose learning rates the ledger has already fixed.
            step = Math.max(step, reportedStep);
            if (stopped) {
                // A stopping job reports its last step early, which would understate the step time.
                return;
            }
            double now = clock.getAsDouble();
            stepTimes.add(new StepTime(reportedStep, now));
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
            if (!stopped || job.state() != JobState.STOPPED) {
                display.state(job);
            }
            if (stopped || stepTimes.isEmpty() || job.state().ended()) {
                return;
            }
            // A stop completes one more step, and must still be useful after it.
            boolean correctionDue =
                    rule.steps(positionAt(step)) != train.steps() && rule.steps(positionAt(step + 1)) != train.steps();
            if (correctionDue || rule.timeIsUp(positionAt(step + 1))) {
                stopped = true;
                node.ask(replyTo -> new JobScheduler.Stop(job.id(), replyTo));
            }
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
                    steps >= MIN_STEPS && seconds >= measuringSeconds ? seconds / steps : Double.NaN,
                    clock.getAsDouble());
        }
    }
}

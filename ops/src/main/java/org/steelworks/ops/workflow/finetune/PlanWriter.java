package org.steelworks.ops.workflow.finetune;

import static org.steelworks.core.json.Mappers.JSON;

import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.util.Locale;
import java.util.function.Consumer;
import java.util.function.DoubleSupplier;
import org.steelworks.core.recipe.FixedRecipeKeys;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.gpu.plan.OverheadPlan;

/**
 * Writes the recipe and the {@link TimePlan} for the chosen hyperparameters.
 *
 * @param local whether the run trains on this machine
 * @param clock supplies the seconds since the command started
 */
record PlanWriter(
        DraftReader reader,
        StepCosts costs,
        boolean local,
        JobResults results,
        DoubleSupplier clock,
        Consumer<String> log) {
    /** Corrections and interruptions save checkpoints too, which must not evict the best one. */
    private static final int SPARE_CHECKPOINTS = 20;

    /** The fixed cost of restarting a job, and likewise of stopping the node. */
    private static final double JOB_SECONDS = 2;

    /** Adds the schedule, validation and checkpoints. They follow the steps, rate and batch that the user may have set. */
    void write(FinetuneRule rule, FinetuneRule.Choice choice, double startupSeconds, double answerSeconds)
            throws IOException {
        Request request = reader.request();
        OutputFolder folder = reader.folder();
        RecipeDraft chosen = costs.draftForShape(choice.shape())
                .with("train.steps", request.sets("train.epochs") ? 0 : choice.steps())
                .with("train.optimizer.lr", String.format(Locale.ROOT, "%.1e", choice.learningRate()))
                .with("train.optimizer.weight_decay", FinetuneDefaults.WEIGHT_DECAY)
                .with("train.optimizer.grad_clip", FinetuneDefaults.GRAD_CLIP);
        RunSpec.Training run = reader.read(chosen).training();
        StepConfig shape = choice.shape().withBatchOf(run);
        long steps = rule.stepsOf(run, shape);
        OutputSize size = new OutputSize(run);
        double checkpointSeconds = OverheadPlan.writeSeconds(size.checkpointBytes());
        ValidationPlan validation =
                rule.validation(shape, costs.stepSeconds(choice.shape()), checkpointSeconds, request.seconds());
        long interval = request.sets("train.validate_every") && run.train().validateEvery() > 0
                ? run.train().validateEvery()
                : validation.interval(steps);
        // A keep_every that the user set must be a multiple of the checkpoint interval.
        long keepEvery = run.checkpoint().keepEvery();
        boolean corrected = local && !request.setsLength() && !request.sets("train.schedule");
        long maxSteps = corrected ? Math.max(steps, rule.maxSteps(shape)) : steps;
        chosen = chosen.with("train.schedule.name", "wsd")
                .with("train.schedule.warmup_steps", (long) (FinetuneDefaults.WARMUP_FRACTION * steps))
                .with(
                        "train.schedule.decay_fraction",
                        rule.data().hasEpisodes()
                                ? FinetuneDefaults.EPISODE_DECAY_FRACTION
                                : FinetuneDefaults.DECAY_FRACTION)
                // Only fine-tuning recipes accept 0 for the last step.
                .with("train.schedule.decay_steps", run.kind().isFineTuning() ? 0 : steps)
                .with(
                        "train.schedule.min_lr",
                        String.format(
                                Locale.ROOT,
                                "%.1e",
                                FinetuneDefaults.FINAL_RATE_FACTOR
                                        * run.train().optimizer().lr()))
                .with("train.seed", 3407)
                .with("train.validate_every", rule.validates(validation, shape) ? interval : 0)
                .with("train.validate_batches", validation.batches())
                .with("checkpoint.every_minutes", shape.lora() ? 2 : 10)
                .with(
                        "checkpoint.keep",
                        checkpointsToKeep(size, (steps + interval - 1) / interval, maxSteps / interval))
                .with("checkpoint.every_steps", keepEvery % interval == 0 ? interval : keepEvery);
        if (corrected) {
            double modelSeconds = OverheadPlan.writeSeconds(size.exportBytes());
            double restartSeconds = JOB_SECONDS + modelSeconds + 2 * checkpointSeconds;
            double finishSeconds = validation.seconds() + JOB_SECONDS + 2 * modelSeconds + answerSeconds;
            OutputFolder.publish(
                    folder.timePlan(),
                    JSON.writeValueAsString(new TimePlan(
                            clock.getAsDouble(), startupSeconds, restartSeconds, finishSeconds, maxSteps)));
        }
        if (results != JobResults.MODEL) {
            chosen = chosen.with(FixedRecipeKeys.REPORT_MINUTES, request.minutes())
                    .with(FixedRecipeKeys.REPORT_PRUNE, keepsBestStep() && !request.sets("checkpoint"));
        }
        // Validate the user's overrides before writing the recipe, which marks the folder as resumable.
        reader.read(chosen);
        OutputFolder.publish(
                folder.recipe(),
                "# Written by steel finetune. Paths are relative to this file. To train with changes:\n"
                        + "#   steel train recipe.yaml --dir another-run\n"
                        + reader.complete(chosen).yaml());
    }

    private boolean keepsBestStep() {
        return results == JobResults.REPORT_AND_BEST_STEP;
    }

    /** Keeps the checkpoint of every validation if the disk allows it, because any of them may be the best. */
    private long checkpointsToKeep(OutputSize size, long plannedValidations, long maxValidations) throws IOException {
        long wanted = maxValidations + SPARE_CHECKPOINTS;
        if (!local) {
            // The cluster's free space is unknown, but an adapter is small.
            return keepsBestStep() || size.run().model().spec().hasLora() ? wanted : 1;
        }
        FileStore disk = Files.getFileStore(reader.folder().dir());
        long affordable = disk.getTotalSpace() > 0 ? size.affordableCheckpoints(disk.getUsableSpace()) : wanted;
        if (affordable < plannedValidations) {
            log.accept("warning: the disk of --out has room for only the newest " + affordable + " of "
                    + plannedValidations + " checkpoints, so an earlier step cannot be exported even if it is better");
        }
        return Math.min(wanted, affordable);
    }
}

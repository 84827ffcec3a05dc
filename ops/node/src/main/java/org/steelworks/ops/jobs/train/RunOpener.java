package org.steelworks.ops.jobs.train;

import java.io.IOException;
import java.util.List;
import java.util.OptionalDouble;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.stream.Stream;
import org.steelworks.core.id.RunId;
import org.steelworks.core.io.Futures;
import org.steelworks.core.job.RunRequest;
import org.steelworks.core.recipe.AutoKeys;
import org.steelworks.core.recipe.RunInputCopies;
import org.steelworks.core.run.machine.RunNotice;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.data.feed.ShardRequest;
import org.steelworks.data.growth.DataRecord;
import org.steelworks.data.shard.ShardListing;
import org.steelworks.ops.platform.child.JobTasks;
import org.steelworks.ops.run.curves.MetricsTail;
import org.steelworks.ops.run.data.RunDataState;
import org.steelworks.ops.run.finetune.ReferencePass;
import org.steelworks.ops.run.folder.RunDataFile;
import org.steelworks.ops.run.history.PlanForkReplay;
import org.steelworks.ops.run.recipe.SettingsRule;
import org.steelworks.ops.run.replay.ReplayStage;

/**
 * Does the slow work before a run's coordinator can start, in child tasks and on the blocking executor. It keeps no
 * state, so any thread may call it.
 *
 * @param newChapter whether the run may continue with other arithmetic
 */
record RunOpener(RunRequest request, boolean newChapter, JobTasks tasks, Executor blocking) {
    /**
     * A prepared folder, and the shards that its run needs.
     *
     * @param storedRecord the run's data record; null for a new run
     */
    record Folder(PrepareFolder.Prepared prepared, ShardRequest shards, DataRecord storedRecord) {}

    /**
     * Everything that the coordinator starts from.
     *
     * @param replay the stages of the parent that a fork's workers replay first
     * @param haltValidation the validation result that a sweep's contender has already recorded at its halt step
     */
    record Opened(
            PrepareFolder.Prepared prepared,
            IdentifyRun.Identity identity,
            RunDataState data,
            List<ReplayStage> replay,
            OptionalDouble haltValidation,
            boolean newChapter) {
        RunSpec.Training spec() {
            return identity.spec();
        }

        Stream<RunNotice> inputChanges() {
            return prepared.inputChanges().stream()
                    .map(change -> RunNotice.of(RunNotice.Type.INPUT_CHANGED, 0, "", -1, change));
        }

        /** The report on a new fork and on newly tokenized examples, and then the warnings about the run. */
        Stream<RunNotice> findings() {
            Stream<RunNotice> report = prepared.report().stream()
                    .map(line -> RunNotice.of(
                            line.isWarning() ? RunNotice.Type.WARNING : RunNotice.Type.EXAMPLES,
                            0,
                            "",
                            -1,
                            line.sentence()));
            Stream<RunNotice> aboutData = Stream.concat(identity.warnings().stream(), data.notes().stream())
                    .map(warning -> RunNotice.of(RunNotice.Type.WARNING, 0, "", -1, warning));
            Stream<RunNotice> aboutArithmetic = Stream.of(
                            SettingsRule.checkTemperature(spec(), prepared.arithmetic()), prepared.quantization())
                    .filter(warning -> !warning.isEmpty())
                    .map(warning -> RunNotice.of(RunNotice.Type.WARNING, 0, "", -1, warning));
            return Stream.concat(report, Stream.concat(aboutData, aboutArithmetic));
        }
    }

    RunId run() {
        return new RunId(request.job().value());
    }

    /** @param referenceScores the answer to an earlier {@link ReferencePass.ScoresMissing}, or null */
    CompletionStage<Folder> prepareFolder(ReferencePass.Scored referenceScores) {
        return tasks.start(new PrepareFolder(
                        request.job(),
                        request.recipe(),
                        request.dir(),
                        request.confined(),
                        !request.resume(),
                        request.inputs() != null,
                        request.arithmetic(),
                        referenceScores))
                .thenCompose(prepared -> Futures.supply(blocking, () -> requestShards(prepared)));
    }

    private Folder requestShards(PrepareFolder.Prepared prepared) throws IOException {
        DataRecord record = RunDataFile.read(request.dir());
        ShardRequest shards = RunDataState.request(run(), prepared.spec(), request.dir(), record);
        boolean paddingIsOpen =
                AutoKeys.isOpen(request.recipe(), AutoKeys.IGNORE_INDEX) && !RunInputCopies.hasStarted(request.dir());
        return new Folder(prepared, shards.withPadding(shards.padId(), paddingIsOpen), record);
    }

    /** Identifies the run, builds its data state from the shards that a node has listed, and plans a fork's replay. */
    CompletionStage<Opened> open(Folder folder, ShardListing listing) {
        DataRecord stored = folder.storedRecord();
        return tasks.start(new IdentifyRun(
                        run(),
                        request.recipe(),
                        folder.prepared().spec(),
                        request.dir(),
                        request.fence(),
                        stored,
                        listing))
                .thenCompose(identity -> Futures.supply(
                                blocking,
                                () -> RunDataState.of(
                                        identity.spec(), request.dir(), stored, listing, identity.digests()))
                        .thenCompose(data -> planReplay(identity.spec(), data)
                                .thenCombine(
                                        Futures.supply(blocking, () -> recordedHaltValidation(identity.spec())),
                                        (replay, validation) -> new Opened(
                                                folder.prepared(), identity, data, replay, validation, newChapter))));
    }

    private OptionalDouble recordedHaltValidation(RunSpec.Training spec) throws IOException {
        return request.contender() == null || !request.contender().competes()
                ? OptionalDouble.empty()
                : MetricsTail.validationOf(
                        request.dir().resolve("metrics.jsonl"),
                        request.contender().haltStep(spec.train().steps()));
    }

    private CompletionStage<List<ReplayStage>> planReplay(RunSpec.Training spec, RunDataState data) {
        PlanForkReplay plan = new PlanForkReplay(
                request.job(), spec, request.dir(), data.recipeDigest(), request.confined(), newChapter);
        return Futures.supply(blocking, plan::isNeeded)
                .thenCompose(needed ->
                        needed ? tasks.start(plan) : CompletableFuture.completedFuture(List.<ReplayStage>of()));
    }
}

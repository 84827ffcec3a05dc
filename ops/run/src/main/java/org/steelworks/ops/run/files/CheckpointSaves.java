package org.steelworks.ops.run.files;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import org.apache.pekko.actor.typed.ActorRef;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.checkpoint.actor.CheckpointKeeper;
import org.steelworks.checkpoint.bucket.BucketGroup;
import org.steelworks.checkpoint.format.BucketEntry;
import org.steelworks.checkpoint.format.CheckpointMetadata;
import org.steelworks.core.bucket.BucketPlan;
import org.steelworks.core.bucket.SavedBucket;
import org.steelworks.core.generation.Fingerprint;
import org.steelworks.core.generation.GenerationPlan;
import org.steelworks.core.generation.Member;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.protocol.WorkerProtocol;
import org.steelworks.ops.run.folder.RunFolder;

/**
 * Translates members' reports about their checkpoint parts into commands for the run's {@link CheckpointKeeper}. A save
 * begins with its first part, and is abandoned if a new generation does not continue it. Confined to the coordinator's
 * thread.
 */
final class CheckpointSaves {
    private static final Logger LOG = LoggerFactory.getLogger(CheckpointSaves.class);

    private final RunFolder folder;
    private final BucketPlan buckets;
    private final ActorRef<CheckpointKeeper.Command> keeper;
    private final ActorRef<CheckpointKeeper.SaveResult> replyTo;
    private GenerationPlan plan;
    private Fingerprint fingerprint = new Fingerprint(Map.of());
    private long step = -1;

    CheckpointSaves(
            RunFolder folder,
            ActorRef<CheckpointKeeper.Command> keeper,
            ActorRef<CheckpointKeeper.SaveResult> replyTo) {
        this.folder = folder;
        this.buckets = BucketPlan.of(ParameterTable.of(folder.model()), folder.optimizer());
        this.keeper = keeper;
        this.replyTo = replyTo;
    }

    void onNewGeneration(GenerationPlan next, Fingerprint nextFingerprint) {
        if (plan != null && plan.savesSince() != next.savesSince() && step >= 0) {
            abandon(step, "generation " + next.generation().number() + " began");
        }
        plan = next;
        fingerprint = nextFingerprint;
    }

    void abandon(long abandonedStep, String reason) {
        keeper.tell(new CheckpointKeeper.Abandon(abandonedStep, reason));
        step = step == abandonedStep ? -1 : step;
    }

    /** Ends all saves, so that no suspect checkpoint appears after a rollback has set the others aside. */
    CompletionStage<Void> settle() {
        CompletableFuture<Void> done = new CompletableFuture<>();
        keeper.tell(new CheckpointKeeper.Settle(done));
        step = -1;
        return done;
    }

    void part(WorkerProtocol.PartReport part, boolean timeTriggered) {
        if (part instanceof WorkerProtocol.Saved saved) {
            saved(saved, timeTriggered);
        } else {
            failed((WorkerProtocol.SaveFailed) part);
        }
    }

    private long saveGeneration() {
        return plan.savesSince();
    }

    private void saved(WorkerProtocol.Saved saved, boolean timeTriggered) {
        begin(saved.step(), saved.appliedSteps(), timeTriggered);
        try {
            keeper.tell(new CheckpointKeeper.PartWritten(saveGeneration(), group(saved)));
        } catch (IllegalArgumentException | IndexOutOfBoundsException e) {
            LOG.warn("the part of {} for step {} is invalid", saved.member(), saved.step(), e);
            keeper.tell(new CheckpointKeeper.PartFailed(
                    saveGeneration(),
                    saved.step(),
                    saved.member().toString(),
                    "its description is invalid: " + e.getMessage()));
        }
    }

    /** A failed part fails its save. If no other part has arrived yet, the save has to be begun first. */
    private void failed(WorkerProtocol.SaveFailed failed) {
        long applied = Math.min(failed.step(), plan.base().appliedSteps());
        begin(failed.step(), applied, false);
        keeper.tell(new CheckpointKeeper.PartFailed(
                saveGeneration(), failed.step(), failed.member().toString(), failed.reason()));
    }

    private void begin(long saveStep, long appliedSteps, boolean timeTriggered) {
        if (saveStep == step) {
            return;
        }
        step = saveStep;
        long nextSample = folder.feed().nextSample(saveStep);
        CheckpointMetadata metadata = new CheckpointMetadata(
                folder.recipeDigest(),
                fingerprint,
                saveStep,
                appliedSteps,
                folder.data().ledger().usedBefore(nextSample).toCanonicalJson(),
                nextSample,
                folder.model(),
                folder.tokenizerDigest(),
                folder.base(),
                folder.optimizer());
        keeper.tell(new CheckpointKeeper.Begin(saveGeneration(), metadata, writers(), timeTriggered, replyTo));
    }

    /** Returns the members that write checkpoint parts, which are the primaries of at least one bucket. */
    private Set<String> writers() {
        return plan.generation().checkpointWriters().stream()
                .map(Member::toString)
                .collect(Collectors.toSet());
    }

    private BucketGroup group(WorkerProtocol.Saved saved) {
        List<BucketEntry> entries = new ArrayList<>();
        for (SavedBucket bucket : saved.buckets()) {
            entries.add(new BucketEntry(
                    buckets.bucket(bucket.bucket()), saved.file(), bucket.positions(), bucket.checksums()));
        }
        return new BucketGroup(saved.member().toString(), saved.step(), saved.file(), saved.fileBytes(), entries);
    }
}

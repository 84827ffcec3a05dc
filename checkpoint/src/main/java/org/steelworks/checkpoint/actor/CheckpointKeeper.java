package org.steelworks.checkpoint.actor;

import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.steelworks.checkpoint.bucket.BucketGroup;
import org.steelworks.checkpoint.catalog.CheckpointPublisher;
import org.steelworks.checkpoint.format.CheckpointMetadata;
import org.steelworks.checkpoint.format.FormatException;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

/**
 * Collects the bucket groups that members wrote for a step and publishes them as a checkpoint. Publication waits until
 * all groups have arrived and the ledger and metrics are durable through that step.
 *
 * <p>Each run has one keeper, which handles one save at a time. Every {@link Begin} gets exactly one reply:
 * {@link Published}, {@link Failed} or {@link Abandoned}. A failed save leaves published checkpoints unchanged, and the
 * next save runs on schedule.
 *
 * <p>Groups may arrive before their {@link Begin}, so those of one future step are buffered. Other messages for a step
 * that is not being saved are dropped and counted. Saves have no timeout here: the coordinator abandons a save whose
 * parts will not arrive.
 *
 * <p>States: idle → collecting ({@code Begin}) → waiting for the ledger (last group) → idle (published or failed).
 *
 * <p>This actor blocks on disk I/O. Spawn it on the blocking dispatcher.
 */
public final class CheckpointKeeper extends AbstractBehavior<CheckpointKeeper.Command> {
    /** The maximum number of groups buffered before their save begins, at one per member. */
    static final int MAX_EARLY_GROUPS = 4096;

    public sealed interface Command {}

    /**
     * Starts a save.
     *
     * @param generation the generation in which the members write; groups of other generations are dropped
     * @param facts the checkpoint's metadata
     * @param members the members that will send a group, which excludes those without a primary bucket
     * @param timed whether {@code checkpoint.every_minutes} triggered the save
     */
    public record Begin(
            long generation, CheckpointMetadata facts, Set<String> members, boolean timed, ActorRef<SaveResult> replyTo)
            implements Command {
        public Begin {
            members = Set.copyOf(members);
        }
    }

    /** Reports that a member has written its buckets to disk. */
    public record PartWritten(long generation, BucketGroup group) implements Command {}

    /** A member could not write its buckets. */
    public record PartFailed(long generation, long step, String member, String reason) implements Command {}

    /** Cancels a save, for example because a new generation has started. */
    public record Abandon(long step, String reason) implements Command {}

    /** Cancels the current save, if any. Once {@code done} completes, nothing is being published. */
    public record Settle(CompletableFuture<Void> done) implements Command {}

    private record LedgerDurable(Save save, long durableStep) implements Command {}

    private record LedgerFailed(Save save, String reason) implements Command {}

    public sealed interface SaveResult {
        long step();
    }

    /**
     * The checkpoint is published and durable.
     *
     * @param deleted the steps whose checkpoints the retention policy deleted
     * @param notes messages for the run's event log
     */
    public record Published(long step, String folder, long bytes, List<Long> deleted, List<String> notes)
            implements SaveResult {
        public Published {
            deleted = List.copyOf(deleted);
            notes = List.copyOf(notes);
        }
    }

    /** The save failed. Training continues without a checkpoint of this step. */
    public record Failed(long step, Reason reason) implements SaveResult {}

    /** The save was cancelled by {@link Abandon}. */
    public record Abandoned(long step, String reason) implements SaveResult {}

    /** A save attempt. Attempts at the same step are distinguished by object identity. */
    private static final class Save {
        private final Begin begin;
        private final Map<String, BucketGroup> groups = new LinkedHashMap<>();

        Save(Begin begin) {
            this.begin = begin;
        }

        long step() {
            return begin.facts().step();
        }

        Set<String> missingMembers() {
            Set<String> missingMembers = new TreeSet<>(begin.members());
            missingMembers.removeAll(groups.keySet());
            return missingMembers;
        }
    }

    private final CheckpointPublisher publisher;
    private final LedgerGate ledger;
    private final Map<String, PartWritten> earlyGroups = new LinkedHashMap<>();
    private long earlyStep = -1;
    private Save save;
    private long droppedMessageCount;

    /** How to treat temporary folders that exist at start-up. */
    public enum TemporaryFolderPolicy {
        /** Remove them. Use this when no member can be writing, as at a cold start of the run. */
        CLEAR,
        /**
         * Keep them, because members may still be writing after a coordinator failover. A later publication removes
         * them.
         */
        KEEP
    }

    public static Behavior<Command> create(
            CheckpointPublisher publisher, LedgerGate ledger, TemporaryFolderPolicy temporaryFolderPolicy) {
        return Behaviors.setup(context -> {
            if (temporaryFolderPolicy == TemporaryFolderPolicy.CLEAR) {
                List<String> cleared = publisher.catalog().clearTemporary(Long.MAX_VALUE);
                if (!cleared.isEmpty()) {
                    context.getLog().info("removed unfinished checkpoints {}", cleared);
                }
            }
            return new CheckpointKeeper(context, publisher, ledger);
        });
    }

    private CheckpointKeeper(ActorContext<Command> context, CheckpointPublisher publisher, LedgerGate ledger) {
        super(context);
        this.publisher = publisher;
        this.ledger = ledger;
    }

    @Override
    public Receive<Command> createReceive() {
        return newReceiveBuilder()
                .onMessage(Begin.class, this::onBegin)
                .onMessage(PartWritten.class, this::onPartWritten)
                .onMessage(PartFailed.class, this::onPartFailed)
                .onMessage(Abandon.class, this::onAbandon)
                .onMessage(Settle.class, this::onSettle)
                .onMessage(LedgerDurable.class, this::onLedgerDurable)
                .onMessage(LedgerFailed.class, this::onLedgerFailed)
                .build();
    }

    private Behavior<Command> onBegin(Begin begin) {
        long step = begin.facts().step();
        if (save != null) {
            if (step != save.step()) {
                dropEarlyGroups(step);
                discard(step);
            }
            Reason reason = ReasonCode.SAVE_IN_FLIGHT.of(save.step(), waitingFor());
            begin.replyTo().tell(new Failed(step, reason));
            return this;
        }
        save = new Save(begin);
        if (earlyStep == step) {
            earlyGroups.values().forEach(this::accept);
        }
        dropEarlyGroups(step);
        syncLedgerIfComplete();
        return this;
    }

    private Behavior<Command> onPartWritten(PartWritten written) {
        BucketGroup group = written.group();
        boolean isFutureStep = save == null || group.step() > save.step();
        if (isFutureStep && group.step() >= earlyStep) {
            bufferEarlyGroup(written);
        } else if (!isSaving(group.step())) {
            drop("a group of member " + group.member() + " for step " + group.step());
        } else if (accept(written)) {
            syncLedgerIfComplete();
        }
        return this;
    }

    /** Adds a group to the current save. Returns false if it is rejected or a duplicate. */
    private boolean accept(PartWritten written) {
        String member = written.group().member();
        if (written.generation() != save.begin.generation()) {
            drop("a group of " + member + " of generation " + written.generation());
            return false;
        }
        if (!save.begin.members().contains(member)) {
            drop("a group of " + member + ", which does not take part in the save of step " + save.step());
            return false;
        }
        return save.groups.put(member, written.group()) == null;
    }

    private void bufferEarlyGroup(PartWritten written) {
        String member = written.group().member();
        if (written.group().step() > earlyStep) {
            earlyGroups.clear();
            earlyStep = written.group().step();
        }
        PartWritten buffered = earlyGroups.get(member);
        boolean hasCapacity = buffered == null && earlyGroups.size() < MAX_EARLY_GROUPS;
        if (hasCapacity || (buffered != null && buffered.generation() <= written.generation())) {
            earlyGroups.put(member, written);
        } else {
            drop("an early group of member " + member + " of generation " + written.generation());
        }
    }

    private void syncLedgerIfComplete() {
        if (!save.missingMembers().isEmpty()) {
            return;
        }
        Save pendingSave = save;
        getContext()
                .pipeToSelf(
                        ledger.durableThrough(pendingSave.step()),
                        (durableStep, failure) -> failure == null
                                ? new LedgerDurable(pendingSave, durableStep)
                                : new LedgerFailed(pendingSave, String.valueOf(failure.getMessage())));
    }

    private Behavior<Command> onLedgerDurable(LedgerDurable durable) {
        if (durable.save() != save) {
            drop("the ledger's answer for step " + durable.save().step());
        } else if (durable.durableStep() < save.step()) {
            fail(ReasonCode.LEDGER_SHORT.of(durable.durableStep()));
        } else {
            publish();
        }
        return this;
    }

    private void publish() {
        long step = save.step();
        try {
            CheckpointPublisher.Publication publication =
                    publisher.publish(save.begin.facts(), new ArrayList<>(save.groups.values()), save.begin.timed());
            removeStaleTemporaryFolders(step);
            finishSave(new Published(
                    step,
                    publication.checkpoint().name(),
                    publication.checkpoint().bytes(),
                    publication.deleted(),
                    publication.notes()));
        } catch (IOException | FormatException e) {
            fail(ReasonCode.PUBLISH_FAILED.of(e.getMessage()));
        }
    }

    /** Removes the temporary folders of earlier failed saves, which can no longer be in flight. */
    private void removeStaleTemporaryFolders(long step) {
        try {
            publisher.catalog().clearTemporary(step);
        } catch (IOException e) {
            getContext()
                    .getLog()
                    .warn("unfinished checkpoints before step {} could not be removed: {}", step, e.getMessage());
        }
    }

    private Behavior<Command> onPartFailed(PartFailed failed) {
        if (isSaving(failed.step()) && failed.generation() == save.begin.generation()) {
            fail(ReasonCode.PART_FAILED.of(failed.member(), failed.reason()));
        } else {
            drop("the failure of member " + failed.member() + " for step " + failed.step() + " of generation "
                    + failed.generation());
        }
        return this;
    }

    private Behavior<Command> onAbandon(Abandon abandon) {
        if (isSaving(abandon.step())) {
            long step = save.step();
            getContext().getLog().info("the checkpoint of step {} is abandoned: {}", step, abandon.reason());
            discard(step);
            finishSave(new Abandoned(step, abandon.reason()));
        } else {
            dropEarlyGroups(abandon.step());
            discard(abandon.step());
        }
        return this;
    }

    private Behavior<Command> onSettle(Settle settle) {
        if (save != null) {
            onAbandon(new Abandon(save.step(), "the run rolls back"));
        }
        settle.done().complete(null);
        return this;
    }

    private Behavior<Command> onLedgerFailed(LedgerFailed failed) {
        if (failed.save() == save) {
            fail(ReasonCode.LEDGER_FAILED.of(failed.reason()));
        }
        return this;
    }

    private String waitingFor() {
        Set<String> missingMembers = save.missingMembers();
        return missingMembers.isEmpty() ? "the ledger" : "members " + missingMembers;
    }

    private boolean isSaving(long step) {
        return save != null && save.step() == step;
    }

    private void fail(Reason reason) {
        long step = save.step();
        getContext().getLog().warn("checkpoint of step {} failed: {}", step, reason);
        discard(step);
        finishSave(new Failed(step, reason));
    }

    /**
     * Deletes a step's temporary folder. A member that is still writing continues into an unlinked file. A folder
     * created afterwards is removed at the next start.
     */
    private void discard(long step) {
        try {
            publisher.discard(step);
        } catch (IOException e) {
            getContext()
                    .getLog()
                    .warn("unfinished checkpoint of step {} could not be removed: {}", step, e.getMessage());
        }
    }

    private void finishSave(SaveResult result) {
        save.begin.replyTo().tell(result);
        save = null;
    }

    /** Drops the buffered groups of this step or an earlier one. */
    private void dropEarlyGroups(long step) {
        if (earlyStep <= step) {
            earlyGroups.clear();
            earlyStep = -1;
        }
    }

    private void drop(String description) {
        droppedMessageCount++;
        getContext().getLog().debug("dropped {}; {} messages dropped so far", description, droppedMessageCount);
    }
}

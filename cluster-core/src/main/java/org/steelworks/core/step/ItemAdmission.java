package org.steelworks.core.step;

import org.steelworks.core.step.StepMachine.Phase;

/** Decides which incoming items a member accepts from its peers, and lists the items that are still missing. */
final class ItemAdmission {
    private final MemberContext context;
    private final StepProgress progress;
    private final BucketVersions buckets;
    private final Reductions reductions;
    private final WeightSharing sharing;

    ItemAdmission(
            MemberContext context,
            StepProgress progress,
            BucketVersions buckets,
            Reductions reductions,
            WeightSharing sharing) {
        this.sharing = sharing;
        this.context = context;
        this.progress = progress;
        this.buckets = buckets;
        this.reductions = reductions;
    }

    /** See {@link StepMachine#claim}. */
    boolean claim(int peer, Item item, Phase phase) {
        int b = item.bucket();
        boolean inWindow =
                item.step() == context.current().step || (item.step() == context.next().step && context.isPrepared());
        return switch (item.kind()) {
            case GRADIENT -> inWindow && reductions.acceptsRoot(peer, item);
            case REDUCED ->
                item.step() == context.current().step
                        && !buckets.hasPendingWrites()
                        && context.exchange().sender(context.index(), b) == peer
                        && context.holds(b)
                        && !context.current().reduced.get(b);
            case WEIGHTS -> claimWeights(item, phase);
            case SHARED -> sharing.accepts(peer, item);
            case STATE -> claimState(item, phase);
            case PREPARED -> {
                StepState state = context.stateFor(item.step());
                yield state.step == item.step() && !state.preparedBy(peer);
            }
        };
    }

    private boolean claimState(Item item, Phase phase) {
        int b = item.bucket();
        if (phase == Phase.STEPPING) {
            return context.stateFetcher().lacks(b)
                    && item.step() == progress.decidedStep()
                    && buckets.hasWeights(b, progress.decidedStep());
        }
        boolean accepted = phase == Phase.CATCHING_UP
                && !buckets.isDraining()
                && item.step() == progress.decidedStep()
                && context.updatesLocally(b)
                && !buckets.isUpdating(b)
                && !buckets.isLoading(b)
                && !buckets.hasState(b, progress.decidedStep());
        if (accepted) {
            buckets.invalidate(b);
        }
        return accepted;
    }

    private boolean claimWeights(Item item, Phase phase) {
        int b = item.bucket();
        // After sending Prepared, the member no longer needs these weights, and the next step's may be overwriting
        // them.
        boolean needsWeights = phase == Phase.CATCHING_UP
                ? !buckets.hasWeights(b, progress.decidedStep())
                : buckets.weightsVersion(b) < progress.decidedStep() && !context.isPrepared();
        // A pending update produces these weights itself, and would be applied on top of the received ones.
        boolean forDecidedStep = item.step() == progress.decidedStep()
                && needsWeights
                && !buckets.isUpdating(b)
                && !buckets.isLoading(b);
        boolean forCurrentStep =
                item.step() == context.current().step && context.isPrepared() && !buckets.hasWeights(b, item.step());
        boolean accepted = !buckets.isDraining() && (forDecidedStep || forCurrentStep) && !context.updatesLocally(b);
        if (accepted) {
            buckets.invalidate(b);
        }
        return accepted;
    }

    /** Returns the items that this member is waiting for, by peer. */
    MissingItems missing() {
        MissingItems missing = new MissingItems(context.memberCount());
        for (int b = 0; b < buckets.count(); b++) {
            if (!context.isPrepared()) {
                addMissingWeights(missing, b);
            }
            if (context.current().leafResults != null) {
                reductions.addMissing(missing, b);
            }
        }
        if (context.isPrepared()) {
            for (int peer = 0; peer < context.memberCount(); peer++) {
                if (!context.current().preparedBy(peer)) {
                    missing.add(peer, Item.prepared(context.current().step));
                }
            }
        }
        return missing;
    }

    private void addMissingWeights(MissingItems missing, int b) {
        long step = progress.decidedStep();
        boolean lacksState = context.stateFetcher().lacks(b);
        boolean onlyReads = sharing.isInUse() && !sharing.writes(b);
        if (onlyReads && !sharing.has(b, step)) {
            missing.add(sharing.writer(b), Item.shared(step, b));
        }
        if ((lacksState || !onlyReads) && !context.updatesLocally(b) && !buckets.hasWeights(b, step)) {
            missing.add(
                    lacksState ? context.primary(b) : context.exchange().sender(context.index(), b),
                    Item.weights(step, b));
        }
    }
}

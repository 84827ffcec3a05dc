package org.steelworks.core.step;

import org.steelworks.core.step.StepMachine.Phase;

/** Decides which items from peers a member accepts, and lists those that it still waits for. */
final class ItemAdmission {
    private final Seat seat;
    private final StepProgress progress;
    private final BucketVersions buckets;
    private final Reductions reductions;

    ItemAdmission(Seat seat, StepProgress progress, BucketVersions buckets, Reductions reductions) {
        this.seat = seat;
        this.progress = progress;
        this.buckets = buckets;
        this.reductions = reductions;
    }

    /** See {@link StepMachine#claim}. */
    boolean claim(int peer, Item item, Phase phase) {
        int b = item.bucket();
        boolean ahead = item.step() == seat.current().step || (item.step() == seat.next().step && seat.isPrepared());
        return switch (item.kind()) {
            case GRADIENT -> ahead && reductions.acceptsRoot(peer, item);
            case REDUCED ->
                item.step() == seat.current().step
                        && !buckets.isWritten()
                        && seat.exchange().comesFrom(seat.index(), b) == peer
                        && seat.holds(b)
                        && !seat.current().reduced.get(b);
            case WEIGHTS -> claimWeights(item, phase);
            case STATE -> claimState(item, phase);
            case PREPARED -> {
                StepState state = seat.stateFor(item.step());
                yield state.step == item.step() && !state.preparedBy(peer);
            }
        };
    }

    private boolean claimState(Item item, Phase phase) {
        int b = item.bucket();
        if (phase == Phase.STEPPING) {
            return seat.late().lacks(b)
                    && item.step() == progress.decided()
                    && buckets.hasWeights(b, progress.decided());
        }
        boolean wanted = phase == Phase.CATCHING_UP
                && !buckets.isDraining()
                && item.step() == progress.decided()
                && seat.keeps(b)
                && !buckets.isUpdating(b)
                && !buckets.isLoading(b)
                && !buckets.hasState(b, progress.decided());
        if (wanted) {
            buckets.forget(b);
        }
        return wanted;
    }

    private boolean claimWeights(Item item, Phase phase) {
        int b = item.bucket();
        // A prepared member has used these weights, and those of the next step may be arriving in their place.
        boolean lacks = phase == Phase.CATCHING_UP
                ? !buckets.hasWeights(b, progress.decided())
                : buckets.weights(b) < progress.decided() && !seat.isPrepared();
        // A pending update produces these weights itself, and would be applied on top of the received ones.
        boolean now = item.step() == progress.decided() && lacks && !buckets.isUpdating(b) && !buckets.isLoading(b);
        boolean soon = item.step() == seat.current().step && seat.isPrepared() && !buckets.hasWeights(b, item.step());
        boolean wanted = !buckets.isDraining() && (now || soon) && !seat.keeps(b);
        if (wanted) {
            buckets.forget(b);
        }
        return wanted;
    }

    /** Returns the items that this member is waiting for, by peer. */
    MissingItems missing() {
        MissingItems missing = new MissingItems(seat.members());
        for (int b = 0; b < buckets.count(); b++) {
            int primary = seat.primary(b);
            if (!seat.keeps(b) && !buckets.hasWeights(b, progress.decided()) && !seat.isPrepared()) {
                missing.add(
                        seat.late().lacks(b) ? primary : seat.exchange().comesFrom(seat.index(), b),
                        Item.weights(progress.decided(), b));
            }
            if (seat.current().leaves != null) {
                reductions.addMissing(missing, b);
            }
        }
        if (seat.isPrepared()) {
            for (int peer = 0; peer < seat.members(); peer++) {
                if (!seat.current().preparedBy(peer)) {
                    missing.add(peer, Item.prepared(seat.current().step));
                }
            }
        }
        return missing;
    }
}

package org.steelworks.checkpoint.policy;

import java.util.Comparator;
import java.util.List;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.LongPredicate;
import java.util.stream.Collectors;

/**
 * Chooses the checkpoints to delete: all that are older than the newest K valid ones. The last valid checkpoint is
 * therefore never deleted. Time-triggered checkpoints do not evict the others, so up to 2 * K are kept.
 */
public final class RetentionRule {
    /**
     * A published checkpoint.
     *
     * @param valid whether it is complete and readable as far as known
     * @param timed whether it was saved because {@code checkpoint.every_minutes} had passed
     */
    public record Published(long step, boolean valid, boolean timed) {}

    /**
     * @param stepsToDelete the steps to delete, oldest first
     * @param reason an explanation of the choice
     */
    public record Decision(List<Long> stepsToDelete, String reason) {
        public Decision {
            stepsToDelete = List.copyOf(stepsToDelete);
        }
    }

    private RetentionRule() {}

    /**
     * @param published the checkpoints, in any order
     * @param keep the number of valid checkpoints to keep, at least 1
     * @param permanent the steps whose checkpoints are kept however old they are
     */
    public static Decision decide(List<Published> published, int keep, LongPredicate permanent) {
        if (keep < 1) {
            throw new IllegalArgumentException("checkpoint.keep is " + keep + ", must be at least 1");
        }
        long oldestKeptStep = oldestKept(published, keep);
        if (oldestKeptStep == Long.MIN_VALUE) {
            long valid = published.stream().filter(Published::valid).count();
            return new Decision(List.of(), valid + " valid checkpoints, fewer than the " + keep + " to keep");
        }
        long oldestKeptUntimedStep = oldestKept(
                published.stream().filter(checkpoint -> !checkpoint.timed()).toList(), keep);
        List<Long> stepsToDelete = published.stream()
                .filter(checkpoint -> checkpoint.step() < (checkpoint.timed() ? oldestKeptStep : oldestKeptUntimedStep)
                        && !permanent.test(checkpoint.step()))
                .map(Published::step)
                .sorted()
                .toList();
        return new Decision(
                stepsToDelete,
                stepsToDelete.size() + " checkpoints are older than step " + oldestKeptStep + ", the oldest of the "
                        + keep + " newest valid ones");
    }

    /** Returns the valid checkpoints from which rollbacks to these steps would start. */
    public static Set<Long> newestAtOrBefore(List<Published> published, List<Long> steps) {
        NavigableSet<Long> valid = published.stream()
                .filter(Published::valid)
                .map(Published::step)
                .collect(Collectors.toCollection(TreeSet::new));
        return steps.stream().map(valid::floor).filter(Objects::nonNull).collect(Collectors.toSet());
    }

    /** The oldest of the {@code keep} newest valid steps, or {@code Long.MIN_VALUE} if there are fewer. */
    private static long oldestKept(List<Published> published, int keep) {
        return published.stream()
                .filter(Published::valid)
                .map(Published::step)
                .sorted(Comparator.reverseOrder())
                .skip(keep - 1L)
                .findFirst()
                .orElse(Long.MIN_VALUE);
    }
}

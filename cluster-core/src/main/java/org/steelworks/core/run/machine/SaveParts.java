package org.steelworks.core.run.machine;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.steelworks.core.generation.GenerationPlan;
import org.steelworks.core.generation.Member;
import org.steelworks.core.protocol.WorkerProtocol;

/**
 * Collects the checkpoint parts that members report. Storage publishes one checkpoint at a time, so parts of later
 * steps are queued here. There are no timeouts, because a member's heartbeat shows when an unreported part will never
 * arrive.
 */
final class SaveParts {
    /** The maximum number of checkpoints queued while an earlier one is being published. */
    static final int MAX_WAITING = 8;

    private final TreeMap<Long, Map<Member, WorkerProtocol.PartReport>> reported = new TreeMap<>();
    private final TreeSet<Long> abandoned = new TreeSet<>();
    private final Set<Member> handedOver = new HashSet<>();
    private Set<Member> writers = Set.of();
    private long since = Long.MAX_VALUE;
    private long published;
    /** The step whose parts are being passed to storage, or -1. */
    private long openStep = -1;

    /**
     * Switches to a new generation. Drops all parts unless it continues the previous generation's saves.
     *
     * @param newest the step of the newest published checkpoint
     */
    void onGeneration(GenerationPlan plan, long newest) {
        if (plan.savesSince() != since) {
            since = plan.savesSince();
            writers = Set.copyOf(plan.generation().writers());
            reported.clear();
            abandoned.clear();
            openStep = -1;
            // After a rollback to an older checkpoint, the newer one is damaged and must be written again.
            published = Math.min(newest, plan.base().step());
        }
    }

    /** Returns whether the in-flight saves can complete in a generation that resumes from step {@code base}. */
    boolean canContinueAt(long base) {
        return abandoned.isEmpty() && reported.higherKey(base) == null;
    }

    void add(WorkerProtocol.PartReport part) {
        if (part.generation() >= since && part.step() > published && !abandoned.contains(part.step())) {
            reported.computeIfAbsent(part.step(), step -> new HashMap<>()).put(part.member(), part);
        }
    }

    /** Returns the parts that storage can accept now. Each part is returned once. */
    List<WorkerProtocol.PartReport> takeReady() {
        if (openStep < 0 && !reported.isEmpty()) {
            openStep = reported.firstKey();
            handedOver.clear();
        }
        return reported.getOrDefault(openStep, Map.of()).values().stream()
                .filter(part -> handedOver.add(part.member()))
                .toList();
    }

    /** Returns the oldest queued step if the queue exceeds its limit, otherwise -1. */
    long overflow() {
        Long waiting = reported.higherKey(openStep);
        return reported.size() > MAX_WAITING + 1 && waiting != null ? waiting : -1;
    }

    /**
     * Returns the steps whose checkpoint cannot complete because this member's part will never be reported.
     *
     * @param expected the steps being saved, including those with no reported part yet
     * @param savedThrough the step up to which the member has sent all its reports
     */
    List<Long> lost(Member member, Set<Long> expected, long savedThrough) {
        if (!writers.contains(member)) {
            return List.of();
        }
        TreeSet<Long> steps = new TreeSet<>(expected);
        steps.addAll(reported.keySet());
        return steps.headSet(savedThrough, true).stream()
                .filter(step -> step > published && !abandoned.contains(step))
                .filter(step -> !reported.getOrDefault(step, Map.of()).containsKey(member))
                .toList();
    }

    /** Whether storage has all parts of a checkpoint and is publishing it. */
    boolean isPublishing() {
        return openStep >= 0 && handedOver.containsAll(writers);
    }

    boolean isOpen(long step) {
        return openStep == step;
    }

    /** Whether parts of this step are no longer accepted. */
    boolean isClosed(long step) {
        return step <= published || abandoned.contains(step);
    }

    void abandon(long step) {
        abandoned.add(step);
        reported.remove(step);
        openStep = openStep == step ? -1 : openStep;
    }

    void published(long step) {
        published = Math.max(published, step);
        reported.headMap(step, true).clear();
        abandoned.headSet(step, true).clear();
        openStep = openStep <= step ? -1 : openStep;
    }
}

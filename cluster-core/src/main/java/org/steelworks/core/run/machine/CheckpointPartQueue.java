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
final class CheckpointPartQueue {
    /** The maximum number of checkpoints queued while an earlier one is being published. */
    static final int MAX_QUEUED_CHECKPOINTS = 8;

    private final TreeMap<Long, Map<Member, WorkerProtocol.PartReport>> reportsByStep = new TreeMap<>();
    private final TreeSet<Long> abandonedSteps = new TreeSet<>();
    private final Set<Member> forwardedMembers = new HashSet<>();
    private Set<Member> writers = Set.of();
    private long oldestValidGeneration = Long.MAX_VALUE;
    private long published;
    /** The step whose parts are being passed to storage, or -1. */
    private long openStep = -1;

    /**
     * Switches to a new generation. Drops all parts unless it continues the previous generation's saves.
     *
     * @param newestPublishedStep the step of the newest published checkpoint
     */
    void onGeneration(GenerationPlan plan, long newestPublishedStep) {
        if (plan.savesSince() != oldestValidGeneration) {
            oldestValidGeneration = plan.savesSince();
            writers = Set.copyOf(plan.generation().checkpointWriters());
            reportsByStep.clear();
            abandonedSteps.clear();
            openStep = -1;
            // After a rollback to an older checkpoint, the newer one is damaged and must be written again.
            published = Math.min(newestPublishedStep, plan.base().step());
        }
    }

    /** Drops all parts, and accepts none until the next generation. */
    void close() {
        oldestValidGeneration = Long.MAX_VALUE;
        reportsByStep.clear();
        openStep = -1;
    }

    /** Returns whether the in-flight saves can complete in a generation that resumes from step {@code baseStep}. */
    boolean canContinueAt(long baseStep) {
        return abandonedSteps.isEmpty() && reportsByStep.higherKey(baseStep) == null;
    }

    void add(WorkerProtocol.PartReport part) {
        if (part.generation() >= oldestValidGeneration
                && part.step() > published
                && !abandonedSteps.contains(part.step())) {
            reportsByStep.computeIfAbsent(part.step(), step -> new HashMap<>()).put(part.member(), part);
        }
    }

    /** Returns the parts that storage can accept now. Each part is returned once. */
    List<WorkerProtocol.PartReport> takeReady() {
        if (openStep < 0 && !reportsByStep.isEmpty()) {
            openStep = reportsByStep.firstKey();
            forwardedMembers.clear();
        }
        return reportsByStep.getOrDefault(openStep, Map.of()).values().stream()
                .filter(part -> forwardedMembers.add(part.member()))
                .toList();
    }

    /** Returns the oldest queued step if the queue exceeds its limit, otherwise -1. */
    long stepToDrop() {
        Long oldestQueuedStep = reportsByStep.higherKey(openStep);
        return reportsByStep.size() > MAX_QUEUED_CHECKPOINTS + 1 && oldestQueuedStep != null ? oldestQueuedStep : -1;
    }

    /**
     * Returns the steps whose checkpoint cannot complete because this member's part will never be reported.
     *
     * @param expected the steps being saved, including those with no reported part yet
     * @param savedThrough the step up to which the member has sent all its reports
     */
    List<Long> stepsWithLostPart(Member member, Set<Long> expected, long savedThrough) {
        if (!writers.contains(member)) {
            return List.of();
        }
        TreeSet<Long> steps = new TreeSet<>(expected);
        steps.addAll(reportsByStep.keySet());
        return steps.headSet(savedThrough, true).stream()
                .filter(step -> step > published && !abandonedSteps.contains(step))
                .filter(step -> !reportsByStep.getOrDefault(step, Map.of()).containsKey(member))
                .toList();
    }

    /** Whether storage has all parts of a checkpoint and is publishing it. */
    boolean isPublishing() {
        return openStep >= 0 && forwardedMembers.containsAll(writers);
    }

    boolean isOpen(long step) {
        return openStep == step;
    }

    /** Whether parts of this step are no longer accepted. */
    boolean isClosed(long step) {
        return step <= published || abandonedSteps.contains(step);
    }

    void abandon(long step) {
        abandonedSteps.add(step);
        reportsByStep.remove(step);
        openStep = openStep == step ? -1 : openStep;
    }

    void published(long step) {
        published = Math.max(published, step);
        reportsByStep.headMap(step, true).clear();
        abandonedSteps.headSet(step, true).clear();
        openStep = openStep <= step ? -1 : openStep;
    }
}

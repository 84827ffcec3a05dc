package org.steelworks.core.run;

import java.util.List;
import java.util.stream.Stream;
import org.steelworks.core.aeron.Endpoint;
import org.steelworks.core.device.Finding;
import org.steelworks.core.generation.Chapter;
import org.steelworks.core.generation.GenerationPlan;
import org.steelworks.core.run.machine.PendingRollback;

/**
 * The state of a run, rebuilt from its journal.
 *
 * @param fence the highest fencing token seen
 * @param plan the newest generation's plan, or null
 * @param feed the data loader's endpoint, or null if unknown
 * @param chapter the current chapter, whose fingerprint is null until the first worker registers
 * @param rollback a rollback whose chapter has not begun, or null
 * @param ended how the run ended, or null if it is active or has been resumed
 * @param generations the chapter's latest generations, oldest first
 */
record RunState(
        long fence,
        GenerationPlan plan,
        Endpoint feed,
        Chapter chapter,
        RunEvent.RollbackDecided rollback,
        RunEvent.Ended ended,
        List<Finding> findings,
        List<FormedGeneration> generations) {
    /** Bounds the state. Only generations whose members have not reached the run's folder are needed. */
    private static final int KEPT_GENERATIONS = 256;

    static RunState empty() {
        return new RunState(0, null, null, Chapter.first(null), null, null, List.of(), List.of());
    }

    RunState apply(RunEvent event) {
        if (event.fence() < fence || event instanceof RunEvent.StopRequested) {
            return this;
        }
        if (event instanceof RunEvent.Started started) {
            boolean resumed = ended != null && !ended.completed();
            return new RunState(
                    started.fence(), plan, feed, chapter, rollback, resumed ? null : ended, findings, generations);
        }
        if (event instanceof RunEvent.FingerprintTaken taken) {
            Chapter updated = new Chapter(chapter.number(), chapter.step(), taken.fingerprint(), chapter.differs());
            return new RunState(fence, plan, feed, updated, rollback, ended, findings, generations);
        }
        if (event instanceof RunEvent.ChapterBegun begun) {
            return new RunState(fence, plan, feed, begun.chapter(), null, ended, findings, List.of());
        }
        if (event instanceof RunEvent.GenerationFormed formed) {
            List<FormedGeneration> latest = Stream.concat(
                            generations.stream(), Stream.of(FormedGeneration.of(formed.plan())))
                    .skip(generations.size() < KEPT_GENERATIONS ? 0 : 1)
                    .toList();
            return new RunState(fence, formed.plan(), formed.feed(), chapter, rollback, ended, findings, latest);
        }
        if (event instanceof RunEvent.DeviceFound found) {
            return new RunState(
                    fence,
                    plan,
                    feed,
                    chapter,
                    rollback,
                    ended,
                    Stream.concat(findings.stream(), Stream.of(found.finding())).toList(),
                    generations);
        }
        if (event instanceof RunEvent.RollbackDecided decided) {
            return new RunState(fence, plan, feed, chapter, decided, ended, findings, generations);
        }
        return new RunState(fence, plan, feed, chapter, rollback, (RunEvent.Ended) event, findings, generations);
    }

    /** Returns what the run folder holds, together with a journalled verdict that may not have reached it. */
    RunStorage.History complete(RunStorage.History folder) {
        if (rollback == null || rollback.chapter() != folder.chapter().number()) {
            return folder;
        }
        PendingRollback decided = rollback.audits().rollback().toPending();
        PendingRollback other = folder.requiredRollback();
        return new RunStorage.History(
                folder.lastRecordedStep(),
                folder.published(),
                folder.data(),
                folder.hasPendingDataChanges(),
                folder.chapter(),
                folder.validationMissing(),
                other != null && other.lastGoodStep() < decided.lastGoodStep() ? other : decided,
                rollback.audits(),
                folder.mayLackCorrection());
    }
}

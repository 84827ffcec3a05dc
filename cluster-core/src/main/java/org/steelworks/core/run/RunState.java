package org.steelworks.core.run;

import io.soabase.recordbuilder.core.RecordBuilder;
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
@RecordBuilder
record RunState(
        long fence,
        GenerationPlan plan,
        Endpoint feed,
        Chapter chapter,
        RunEvent.RollbackDecided rollback,
        RunEvent.Ended ended,
        List<Finding> findings,
        List<FormedGeneration> generations)
        implements RunStateBuilder.With {
    /** Bounds the state. Only generations whose members have not reached the run's folder are needed. */
    private static final int KEPT_GENERATIONS = 256;

    static RunState empty() {
        return new RunState(0, null, null, Chapter.first(null), null, null, List.of(), List.of());
    }

    RunState apply(RunEvent event) {
        return event.fence() < fence ? this : event.accept(new NextState());
    }

    private final class NextState implements RunEvent.Visitor<RunState> {
        @Override
        public RunState on(RunEvent.Started event) {
            boolean resumed = ended != null && !ended.completed();
            return with().fence(event.fence()).ended(resumed ? null : ended).build();
        }

        @Override
        public RunState on(RunEvent.FingerprintTaken event) {
            return withChapter(new Chapter(chapter.number(), chapter.step(), event.fingerprint(), chapter.differs()));
        }

        @Override
        public RunState on(RunEvent.ChapterBegun event) {
            return with().chapter(event.chapter())
                    .rollback(null)
                    .generations(List.of())
                    .build();
        }

        @Override
        public RunState on(RunEvent.RollbackDecided event) {
            return withRollback(event);
        }

        @Override
        public RunState on(RunEvent.DeviceFound event) {
            return withFindings(
                    Stream.concat(findings.stream(), Stream.of(event.finding())).toList());
        }

        @Override
        public RunState on(RunEvent.GenerationFormed event) {
            List<FormedGeneration> latest = Stream.concat(
                            generations.stream(), Stream.of(FormedGeneration.of(event.plan())))
                    .skip(generations.size() < KEPT_GENERATIONS ? 0 : 1)
                    .toList();
            return with().plan(event.plan())
                    .feed(event.feed())
                    .generations(latest)
                    .build();
        }

        @Override
        public RunState on(RunEvent.StopRequested event) {
            return RunState.this;
        }

        @Override
        public RunState on(RunEvent.Ended event) {
            return withEnded(event);
        }
    }

    /** Returns what the run folder holds, together with a journalled verdict that may not have reached it. */
    RunStorage.History complete(RunStorage.History folder) {
        if (rollback == null || rollback.chapter() != folder.chapter().number()) {
            return folder;
        }
        PendingRollback decided = rollback.audits().rollback().toPending();
        PendingRollback other = folder.requiredRollback();
        return folder.with()
                .requiredRollback(other != null && other.lastGoodStep() < decided.lastGoodStep() ? other : decided)
                .audits(rollback.audits())
                .build();
    }
}

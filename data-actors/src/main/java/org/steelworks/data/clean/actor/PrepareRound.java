package org.steelworks.data.clean.actor;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.data.clean.actor.PrepareCoordinator.Work;
import org.steelworks.data.clean.duplicates.SearchFolder;
import org.steelworks.data.clean.duplicates.SearchStage;
import org.steelworks.data.clean.duplicates.SearchTask;
import org.steelworks.data.read.unit.Unit;
import org.steelworks.data.read.unit.UnitTally;

/**
 * The numbered units of a preprocessing job that can run at the same time: first the parts of the input, and then the
 * tasks of each stage of the duplicate search. An unfinished unit is queued, waits for a retry, or runs in exactly one
 * attempt. A round is used on the coordinator's thread, except for {@link #stages}.
 */
abstract sealed class PrepareRound {
    /** One execution of a unit on a node. */
    record Attempt(String id, String node, PrepareRound round, int unit) {}

    final Work work;
    private final Deque<Integer> queued;
    private int unfinished;

    private PrepareRound(Work work, List<Integer> units) {
        this.work = work;
        this.queued = new ArrayDeque<>(units);
        this.unfinished = units.size();
    }

    final int queuedCount() {
        return queued.size();
    }

    final int unfinishedCount() {
        return unfinished;
    }

    /** Takes the first unit of the queue. */
    final Attempt nextAttempt(String id, String node) {
        return new Attempt(id, node, this, queued.removeFirst());
    }

    /** Queues a unit that a node has returned, before all others. */
    final void requeue(int unit) {
        queued.addFirst(unit);
    }

    /** Queues a unit that has failed, after all others. */
    final void retry(int unit) {
        queued.addLast(unit);
    }

    /** @throws IOException if the ledger cannot be written */
    final void complete(int unit, UnitTally tally, CleaningProgress progress) throws IOException {
        unfinished--;
        recordDone(unit, tally, progress);
    }

    abstract void recordDone(int unit, UnitTally tally, CleaningProgress progress) throws IOException;

    abstract void start(Attempt attempt, UnitRunner runner);

    abstract boolean outputExists(int unit);

    /** Checks the unit's input file locally. If it has changed here too, a node that refused it is not at fault. */
    abstract Optional<String> inputChange(int unit);

    /** Whether a busy node that runs some of the round's units gets a lower limit instead of a pause. */
    abstract boolean adaptsLimits();

    /** The unit's input file, or its stage. */
    abstract Reason origin(int unit);

    abstract String describe(int unit);

    /** Returns all stages of the duplicate search. It may block, so call it on a background thread. */
    abstract List<SearchStage> stages() throws IOException;

    /** Cleans the parts of the input that the ledger does not list. */
    static final class Cleaning extends PrepareRound {
        Cleaning(Work work, List<Integer> units) {
            super(work, units);
        }

        private Unit part(int unit) {
            return work.plan().units().get(unit);
        }

        @Override
        void recordDone(int unit, UnitTally tally, CleaningProgress progress) throws IOException {
            work.ledger().append(unit, tally);
            progress.recordUnitDone(part(unit), work.ledger().completedUnits().get(unit));
        }

        @Override
        void start(Attempt attempt, UnitRunner runner) {
            runner.clean(attempt, part(attempt.unit()));
        }

        @Override
        boolean outputExists(int unit) {
            return SharedFiles.outputExists(work.folder(), part(unit));
        }

        @Override
        Optional<String> inputChange(int unit) {
            try {
                return SharedFiles.describeChange(part(unit).file());
            } catch (IOException e) {
                return Optional.of("the input file " + part(unit).file().path() + " cannot be accessed: " + e);
            }
        }

        @Override
        boolean adaptsLimits() {
            return false;
        }

        @Override
        Reason origin(int unit) {
            return Reason.plain(part(unit).file().path().toString());
        }

        @Override
        String describe(int unit) {
            Unit part = part(unit);
            return "unit " + unit + ", bytes " + part.start() + " to " + part.end() + " of " + origin(unit) + ",";
        }

        @Override
        List<SearchStage> stages() throws IOException {
            return work.steps().planSearch(work.plan(), work.folder(), work.store());
        }
    }

    /** Runs the missing tasks of one stage of the duplicate search. */
    static final class Searching extends PrepareRound {
        private final List<SearchStage> stages;
        private final SearchStage stage;

        /** @param missing at least one task, all of the same stage */
        Searching(Work work, List<SearchStage> stages, List<SearchTask> missing) {
            super(work, missing.stream().map(SearchTask::number).toList());
            this.stages = stages;
            this.stage = missing.get(0).stage();
        }

        SearchStage stage() {
            return stage;
        }

        void recordProgress(CleaningProgress progress) {
            progress.recordSearchProgress(
                    stages.indexOf(stage) + 1, stages.size(), stage.size() - unfinishedCount(), stage.size());
        }

        @Override
        void recordDone(int unit, UnitTally tally, CleaningProgress progress) {
            recordProgress(progress);
        }

        @Override
        void start(Attempt attempt, UnitRunner runner) {
            runner.search(attempt, new SearchTask(stage, attempt.unit()));
        }

        @Override
        boolean outputExists(int unit) {
            return SearchFolder.of(work.folder()).isDone(new SearchTask(stage, unit));
        }

        @Override
        Optional<String> inputChange(int unit) {
            return Optional.empty();
        }

        @Override
        boolean adaptsLimits() {
            return true;
        }

        @Override
        Reason origin(int unit) {
            return ReasonCode.PREPARE_SEARCH_STAGE.of(stages.indexOf(stage) + 1);
        }

        @Override
        String describe(int unit) {
            return "task " + unit + " of " + origin(unit) + " in "
                    + work.plan().spec().out();
        }

        @Override
        List<SearchStage> stages() {
            return stages;
        }
    }
}

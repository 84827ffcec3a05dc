package org.steelworks.core.run.machine;

import java.util.Optional;
import org.steelworks.core.generation.DataPlace;
import org.steelworks.core.generation.GenerationPlan;
import org.steelworks.core.generation.Member;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

/** What a coordinator takes over from the journal and the run's folder when it starts, or when a chapter begins. */
public final class Takeover {
    /** After a restart of the coordinator, how long it waits for the members of the running generation. */
    private static final long RESIDENT_GRACE_NS = 2_000_000_000L;

    private final RunPlanSettings settings;
    private final Generations generations;
    private final RunHistory history;
    private final RunSaves saves;
    private final PendingData data;
    private final StopIntent intent;
    private final Membership workers;
    private final StepRecorder recorder;
    private final GenerationPlanner planner;
    private final ProgressWatch watch;
    private boolean recovering;

    Takeover(
            RunPlanSettings settings,
            Generations generations,
            RunHistory history,
            RunSaves saves,
            PendingData data,
            StopIntent intent,
            Membership workers,
            StepRecorder recorder,
            GenerationPlanner planner,
            ProgressWatch watch) {
        this.settings = settings;
        this.generations = generations;
        this.history = history;
        this.saves = saves;
        this.data = data;
        this.intent = intent;
        this.workers = workers;
        this.recorder = recorder;
        this.planner = planner;
        this.watch = watch;
    }

    /**
     * Before any other input: the newest journalled plan.
     *
     * @param stopWasRequested whether a stop was asked for
     * @param feedMoved whether blocks come from elsewhere now than that plan's members know: those that still train learn
     *     of it with a generation, which is formed at once
     */
    public void recover(GenerationPlan journalled, boolean stopWasRequested, boolean feedMoved) {
        data.feedMoved(feedMoved);
        generations.recover(journalled);
        // the plan waited until that was recorded: files that say less are older copies of those that were written
        history.recover();
        saves.enter(journalled);
        watch.recover(Math.max(journalled.base().step(), history.accepted()));
        if (stopWasRequested) {
            intent.end(ReasonCode.STOP_REQUESTED.of());
        }
        planner.skip(journalled.skipStep());
        recovering = true;
        journalled.generation().members().forEach(workers.missing()::add);
        planner.because(ReasonCode.COORDINATOR_RESTARTED.of());
    }

    /**
     * Before any other input but {@link #recover}: what is durable of changes of the data.
     *
     * @param waits whether some of them have no place yet
     */
    public void data(DataPlace inForce, boolean waits) {
        planner.recoverData(inForce, waits);
    }

    /** Before any worker registers: the last recorded step lacks its validation, because the run was stopped during it. */
    public void validationMissing(long step) {
        recorder.validationMissing(step);
    }

    /** Forgets everything after {@code step}, where a new chapter begins. */
    void beginChapter(long step) {
        history.forgetBehind(step);
        workers.missing().clear();
        generations.closeChapter();
        recorder.validationMissing(-1);
        planner.beginChapter();
        watch.forgetCrashes();
        planner.because(ReasonCode.CHAPTER_BEGINS.of());
    }

    /** @param inGeneration the generation that a worker is in when it registers while the run waits */
    void onRegistered(Member member, long inGeneration) {
        if (recovering
                && inGeneration == generations.number()
                && !generations.isForeign(inGeneration)
                && generations.includes(member)) {
            workers.addResident(member);
        }
    }

    /** Whether a new generation may be formed without waiting longer for the members of the recovered one. */
    boolean hasWaitedEnough(long waitedNs) {
        return !recovering || workers.allSeen() || waitedNs >= RESIDENT_GRACE_NS;
    }

    /** The run has left the phase WAITING. */
    void complete() {
        recovering = false;
    }

    /** After a restart of the coordinator: why the recovered generation must be replaced although all its members still train. */
    Optional<Reason> whyOutdated() {
        long lastStep = generations.plan().lastStep();
        if (data.place().generation() > generations.number()) {
            // a change was made durable but its generation was not: steps decided since then do not count
            return Optional.of(ReasonCode.DATA_CHANGED.of());
        } else if (intent.isEnding() && lastStep == settings.lastStep()) {
            return Optional.of(intent.reason());
        } else if (!intent.isEnding() && lastStep < settings.lastStep()) {
            return Optional.of(ReasonCode.SHUTDOWN_INTERRUPTED.of());
        } else if (data.hasFeedMoved()) {
            return Optional.of(ReasonCode.FEED_MOVED.of());
        }
        return data.waits() ? Optional.of(ReasonCode.DATA_CHANGED.of()) : Optional.empty();
    }
}

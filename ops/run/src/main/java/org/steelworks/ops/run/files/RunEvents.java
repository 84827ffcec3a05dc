package org.steelworks.ops.run.files;

import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.run.machine.RunNotice;
import org.steelworks.ops.run.folder.RunFolder;

/**
 * Passes each of a run's events to its observer, and then to {@code events.jsonl}. Events that arrive before that file
 * is open are written once it is. Confined to the {@link RunIoThread}.
 */
final class RunEvents {
    private final RunFolder folder;
    private final Clock clock;
    private final CurrentGeneration generation;
    private final Consumer<RunObservation> observer;
    private final List<RunNotice> early = new ArrayList<>();
    private Consumer<RunNotice> destination = early::add;
    private boolean runFailed;

    RunEvents(RunFolder folder, Clock clock, CurrentGeneration generation, Consumer<RunObservation> observer) {
        this.folder = folder;
        this.clock = clock;
        this.generation = generation;
        this.observer = observer;
    }

    void writeTo(RecordFiles files) {
        destination = files::add;
        early.forEach(destination);
        early.clear();
    }

    void add(RunNotice notice) {
        runFailed |= notice.type() == RunNotice.Type.FAILED;
        observer.accept(new RunObservation.EventLogged(folder.run(), clock.instant(), notice));
        destination.accept(notice);
    }

    /** Adds an event of the current generation that concerns no single worker. */
    void add(RunNotice.Type type, long step, Reason reason) {
        add(RunNotice.of(type, generation.number(), "", step, reason));
    }

    /** Tells only the observer. */
    void show(RunObservation observation) {
        observer.accept(observation);
    }

    /** Whether an event has said that the run failed. */
    boolean hasRunFailed() {
        return runFailed;
    }
}

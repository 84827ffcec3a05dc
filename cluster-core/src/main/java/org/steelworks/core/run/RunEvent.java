package org.steelworks.core.run;

import org.steelworks.core.aeron.Endpoint;
import org.steelworks.core.device.Finding;
import org.steelworks.core.generation.Chapter;
import org.steelworks.core.generation.Fingerprint;
import org.steelworks.core.generation.GenerationPlan;
import org.steelworks.core.run.machine.AuditRecord;

/**
 * An event in a run's journal. Each carries the fencing token ({@code fence}) of the scheduler that started the
 * coordinator. An event with a lower token than an earlier event is ignored. Fields may only be added, and their
 * absence must have a defined meaning.
 */
public sealed interface RunEvent {
    <R> R accept(Visitor<R> visitor);

    long fence();

    /** A coordinator took over. After a stop, this resumes the run. */
    record Started(long fence, long atMs) implements RunEvent {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.on(this);
        }
    }

    /** Workers of the run must have this fingerprint. */
    record FingerprintTaken(long fence, Fingerprint fingerprint) implements RunEvent {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.on(this);
        }
    }

    /**
     * The run continues in a new chapter, from the checkpoint of the chapter's opening step. Later steps are
     * superseded. The run folder switches to the chapter before this event is written.
     */
    record ChapterBegun(long fence, Chapter chapter) implements RunEvent {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.on(this);
        }
    }

    /**
     * The coordinator found that steps of this chapter must be computed again. The event keeps that verdict while the run
     * folder cannot be written.
     */
    record RollbackDecided(long fence, long chapter, AuditRecord audits) implements RunEvent {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.on(this);
        }
    }

    /** The run found a device faulty. Each later coordinator repeats that to the scheduler, which may have missed it. */
    record DeviceFound(long fence, Finding finding) implements RunEvent {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.on(this);
        }
    }

    /**
     * A generation was formed and may now be announced to its members.
     *
     * @param feed the data loader's endpoint, or null if the journal does not record it
     */
    record GenerationFormed(long fence, GenerationPlan plan, Endpoint feed) implements RunEvent {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.on(this);
        }
    }

    /** Only earlier releases write this event. It is ignored, because the job journal has the same request. */
    record StopRequested(long fence) implements RunEvent {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.on(this);
        }
    }

    /**
     * The run ended.
     *
     * @param completed false if it was stopped before its last step
     * @param failure the cause of the failure, or empty
     */
    record Ended(long fence, long step, boolean completed, String failure) implements RunEvent {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.on(this);
        }
    }

    /** Handles every event, so a new event does not compile until each visitor handles it. */
    interface Visitor<R> {
        R on(Started event);

        R on(FingerprintTaken event);

        R on(ChapterBegun event);

        R on(RollbackDecided event);

        R on(DeviceFound event);

        R on(GenerationFormed event);

        R on(StopRequested event);

        R on(Ended event);
    }
}

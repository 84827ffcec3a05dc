package org.steelworks.ops.run.files;

import java.time.Instant;
import java.util.List;
import org.steelworks.core.id.RunId;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.run.RunProgress;
import org.steelworks.core.run.machine.RunNotice;
import org.steelworks.core.run.machine.WorkerTime;

/** An event delivered to the observers of a run. */
public sealed interface RunObservation {
    RunId run();

    /** A line of {@code events.jsonl}. */
    record EventLogged(RunId run, Instant time, RunNotice notice) implements RunObservation {}

    /** A step was durably recorded. */
    record StepRecorded(RunId run, RunProgress progress) implements RunObservation {}

    /**
     * An event of a job that does not train, such as preprocessing or evaluation.
     *
     * @param type the event type, in snake case
     * @param node the affected node, or empty
     * @param cause the event's description
     */
    record JobNotice(RunId run, Instant time, String type, String node, Reason cause) implements RunObservation {
        /** The type of progress reports, which are logged but not stored as events. */
        public static final String PROGRESS = "progress";

        /** Names the node that coordinates the job, whose actors have no network address there. */
        public static final String LOCAL_NODE = "this node";
    }

    record WorkersTimed(RunId run, List<WorkerTime> times) implements RunObservation {}
}

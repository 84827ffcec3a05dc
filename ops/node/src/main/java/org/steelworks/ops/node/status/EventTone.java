package org.steelworks.ops.node.status;

import java.util.Set;
import org.steelworks.core.spec.Keyed;

/** How serious a type of event is. */
public enum EventTone implements Keyed {
    BAD,
    BUSY,
    GOOD,
    CALM;

    /** Warnings that belong to every change of workers, and to every stop. */
    private static final Set<String> ROUTINE_WARNINGS = Set.of("waiting", "stopped", "passed_over");

    /** Good news that ends a failure. */
    private static final Set<String> RECOVERIES = Set.of("recovered", "repaired", "restored", "mirror_recovered");

    public static EventTone of(String type) {
        return switch (type) {
            case "lost",
                    "rollback",
                    "node_lost",
                    "evaluator_lost",
                    "verifier_lost",
                    "scorer_lost",
                    "report_lost",
                    "report_failed",
                    "step_differs",
                    "unit_failed",
                    "expelled",
                    "faulty",
                    "disputed",
                    "skipped",
                    "failed",
                    "checkpoint_failed",
                    "mirror_failed",
                    "non_finite",
                    "repeating",
                    "differs" -> BAD;
            case "overdue",
                    "unverified",
                    "warning",
                    "slow",
                    "link_slow",
                    "data_slow",
                    "network",
                    "waiting",
                    "chapter",
                    "node_refused",
                    "evaluator_refused",
                    "passed_over",
                    "unit_moved",
                    "text_dropped",
                    "input_changed",
                    "kernels",
                    "stopped" -> BUSY;
            case "recovered",
                    "audited",
                    "repaired",
                    "mirrored",
                    "mirror_recovered",
                    "restored",
                    "checkpoint",
                    "joined",
                    "node_joined",
                    "evaluator_joined",
                    "scored",
                    "report_ended",
                    "stage_ended",
                    "ready",
                    "data_added",
                    "data_mixed",
                    "ended" -> GOOD;
            default -> CALM;
        };
    }

    /** Whether an event is a failure, a warning, a verdict or a recovery. All others are routine. */
    public static boolean isNotable(String type) {
        EventTone tone = of(type);
        return tone == BAD || (tone == BUSY && !ROUTINE_WARNINGS.contains(type)) || RECOVERIES.contains(type);
    }
}

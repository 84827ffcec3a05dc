package org.steelworks.core.run.machine;

import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;
import org.steelworks.core.model.IdleAdvice;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

/** Decides when a run says that its GPUs mostly wait for their host. It says so once. */
final class IdleWatch {
    /** The first steps, checkpoints and validations may delay single reports. */
    private static final int REPORTS_IN_A_ROW = 3;

    /** A shorter wait is the coordination of the step, which no setting changes. */
    private static final double MIN_IDLE_SECONDS = 0.02;

    private final IdleAdvice advice;
    private int idleReports;

    /** @param advice null for a run on CPUs */
    IdleWatch(IdleAdvice advice) {
        this.advice = advice;
    }

    /** Returns the warning, or an empty reason. */
    Reason onTimes(List<WorkerTime> times, int workersOnMachine) {
        if (advice == null || idleReports == REPORTS_IN_A_ROW) {
            return Reason.NONE;
        }
        WorkerTime busiest = Collections.max(times, Comparator.comparingDouble(WorkerTime::computing));
        double idle = busiest.exchanging();
        double share = idle / (idle + busiest.computing() + busiest.waiting());
        idleReports = idle >= MIN_IDLE_SECONDS && share > 0.5 ? idleReports + 1 : 0;
        if (idleReports < REPORTS_IN_A_ROW) {
            return Reason.NONE;
        }
        return ReasonCode.GPUS_IDLE.of(
                IdleAdvice.percent(share),
                advice.changes(times.size(), workersOnMachine, busiest.computing(), idle).stream()
                        .map(IdleAdvice.Change::text)
                        .collect(Collectors.joining("; ")));
    }
}

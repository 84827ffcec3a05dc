package org.steelworks.core.schedule;

import java.util.List;
import java.util.stream.Collectors;
import org.steelworks.core.reason.Reason;

/** Names jobs and their owners in a reason. */
final class JobNames {
    private static final int MAX_NAMES = 3;

    private JobNames() {}

    static Reason of(List<Demand> jobs) {
        return Reason.plain(jobs.stream()
                .limit(MAX_NAMES)
                .map(job -> job.job()
                        + (job.owner().name().isEmpty()
                                ? ""
                                : " (" + job.owner().name() + ")"))
                .collect(Collectors.joining(", ", "", jobs.size() > MAX_NAMES ? ", …" : "")));
    }
}

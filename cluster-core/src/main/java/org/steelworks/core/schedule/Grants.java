package org.steelworks.core.schedule;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.steelworks.core.device.DeviceKind;
import org.steelworks.core.id.JobId;
import org.steelworks.core.reason.Reason;

/**
 * What the scheduler does now.
 *
 * @param resized the new number of workers of running jobs
 * @param paused the jobs that must save and return to the queue
 * @param first the jobs that have become first in the queue, and keep that place until they start
 * @param deferred the jobs whose grant would change if they were not holding it
 * @param reasons why each job waits, is paused, or has fewer workers than it would have alone
 */
public record Grants(
        List<Start> starts,
        Map<JobId, Integer> resized,
        Set<JobId> paused,
        List<JobId> first,
        Set<JobId> deferred,
        Map<JobId, Reason> reasons) {
    public record Start(JobId job, int workers, DeviceKind kind, Set<JobId> overtaken) {}

    static Grants empty() {
        return new Grants(
                new ArrayList<>(),
                new LinkedHashMap<>(),
                new LinkedHashSet<>(),
                new ArrayList<>(),
                new HashSet<>(),
                new HashMap<>());
    }
}

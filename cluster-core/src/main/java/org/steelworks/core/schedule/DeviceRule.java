package org.steelworks.core.schedule;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.steelworks.core.id.JobId;

/** Keeps runs that compute on CPUs off the GPUs that other jobs have been granted. */
public final class DeviceRule {
    private DeviceRule() {}

    /** Returns how many of each CPU job's workers have a GPU. Empty if the jobs may use any workers. */
    public static Map<JobId, Integer> gpusOfCpuJobs(List<Demand> running, Capacity capacity) {
        Map<JobId, Integer> gpus = new HashMap<>();
        int withoutGpu = capacity.workers() - capacity.gpus();
        if (withoutGpu > 0 && running.stream().anyMatch(job -> job.size().gpu() && job.granted() > 0)) {
            for (Demand job :
                    running.stream().filter(each -> !each.size().gpu()).toList()) {
                gpus.put(job.job(), Math.max(0, job.granted() - withoutGpu));
                withoutGpu = Math.max(0, withoutGpu - job.granted());
            }
        }
        return gpus;
    }
}

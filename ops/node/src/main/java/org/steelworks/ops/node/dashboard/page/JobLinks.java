package org.steelworks.ops.node.dashboard.page;

import org.steelworks.core.job.JobView;

/** How pages name a job, and where they link to its group. */
public final class JobLinks {
    private JobLinks() {}

    public static String label(JobView job) {
        return job.name().equals(job.id().value()) ? job.name() : job.id() + " · " + job.name();
    }

    /** The address names a job, because a group's name may be any text. */
    public static String groupPath(JobView member) {
        return "/ui/runs/" + member.id() + "/group";
    }
}

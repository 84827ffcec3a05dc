package org.steelworks.ops.node.dashboard;

import org.steelworks.core.job.JobView;

/** How pages name a job, and where they link to its group. */
final class JobLinks {
    private JobLinks() {}

    static String label(JobView job) {
        return job.name().equals(job.id().value()) ? job.name() : job.id() + " · " + job.name();
    }

    /** The address names a job, because a group's name may be any text. */
    static String groupPath(JobView member) {
        return "/ui/runs/" + member.id() + "/group";
    }
}

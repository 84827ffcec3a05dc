package org.steelworks.ops.node.dashboard;

import org.steelworks.core.html.Html;
import org.steelworks.core.job.JobView;
import org.steelworks.ops.node.access.Permissions;

/** The link that downloads a job's model or results as an archive. */
final class DownloadButton {
    private DownloadButton() {}

    static String path(JobView job) {
        return "/ui/runs/" + job.id() + "/download";
    }

    static boolean isAllowed(JobView job, Permissions permissions) {
        return permissions.toControl(job).allows("GET", path(job));
    }

    /**
     * Renders the link if there is something to download. A training job's model is available after its first step.
     * Other jobs' results are available once they have ended.
     */
    static void render(Html html, Words words, JobView job, Permissions permissions) {
        if ((job.trains() ? job.step() > 0 : job.state().ended()) && isAllowed(job, permissions)) {
            String model = job.isDoubtful() ? "action.download.doubtful" : "action.download.model";
            String label = words.translate(job.trains() ? model : "action.download.results");
            html.element("a", label, "href", path(job), "class", "button");
        }
    }
}

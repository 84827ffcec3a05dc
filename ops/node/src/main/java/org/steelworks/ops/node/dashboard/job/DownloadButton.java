package org.steelworks.ops.node.dashboard.job;

import java.util.Map;
import org.steelworks.core.html.Html;
import org.steelworks.core.job.JobView;
import org.steelworks.ops.node.access.Permissions;
import org.steelworks.ops.node.dashboard.experiment.ChartPanels;
import org.steelworks.ops.node.dashboard.page.Words;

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
            link(html, label, path(job) + (job.isDoubtful() ? "?allow_doubtful=true" : ""));
        }
    }

    /**
     * Renders the links to the other forms of a trained model that the run has.
     *
     * @param recipe the values of the job's recipe
     */
    static void renderForms(Html html, Words words, ChartPanels.Run run, Map<String, String> recipe) {
        String path = path(run.job());
        boolean validated = run.validation().isPresent();
        boolean adapted = !recipe.getOrDefault("lora.rank", "0").equals("0");
        html.open("p", "id", "forms", "class", "actions");
        if (validated) {
            link(html, words.translate("action.download.best"), path + "?step=best");
        }
        if (adapted) {
            link(html, words.translate("action.download.adapter"), path + "?adapter=true");
        }
        if (validated && adapted) {
            link(html, words.translate("action.download.best_adapter"), path + "?step=best&adapter=true");
        }
        html.close("p");
    }

    private static void link(Html html, String label, String url) {
        html.element("a", label, "href", url, "class", "button");
    }
}

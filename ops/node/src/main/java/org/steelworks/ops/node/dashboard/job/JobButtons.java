package org.steelworks.ops.node.dashboard.job;

import org.steelworks.core.html.Html;
import org.steelworks.core.job.JobState;
import org.steelworks.core.job.JobView;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.ops.node.access.Permissions;
import org.steelworks.ops.node.dashboard.page.Action;
import org.steelworks.ops.node.dashboard.page.Words;

/** The buttons that control a job in its current state, and those that fetch its log and its model. */
record JobButtons(Html html, Words words, JobView job, Permissions permissions) {
    void render() {
        html.open("p", "class", "actions");
        renderActions();
        html.element("a", words.translate("action.log"), "href", path() + "/logs", "class", "button");
        DownloadButton.render(html, words, job, permissions);
        html.close("p");
    }

    private void renderActions() {
        JobState state = job.state();
        if (state == JobState.QUEUED || (state.active() && state != JobState.STOPPING)) {
            Action.post(path() + "/stop", null, words.translate("action.stop"), words.translate("action.stop.sure"))
                    .render(html, permissions.toControl(job));
            if (job.trains()) {
                numericAction(
                        "scale",
                        "workers",
                        words.translate("action.scale"),
                        words.translate("col.workers"),
                        job.workers());
            }
            numericAction(
                    "priority",
                    "priority",
                    words.translate("action.priority"),
                    words.translate("col.priority"),
                    job.priority());
        }
        boolean resumable = state == JobState.STOPPED || state == JobState.FAILED || Action.canRepair(job);
        if (resumable) {
            Action.resume(job, words).render(html, permissions.toControl(job));
        }
        if ((job.trains() && resumable && !Action.needsTime(job))
                || job.cause().arguments().stream().anyMatch(part -> part.is(ReasonCode.CHAPTER_MOVES))) {
            Action.post(
                            path() + "/resume",
                            "{\"new_chapter\":true}",
                            words.translate("action.chapter"),
                            words.translate("action.chapter.sure"))
                    .render(html, permissions.toControl(job));
        }
        if (state.ended()) {
            new Action(
                            "DELETE",
                            path(),
                            null,
                            words.translate("action.delete"),
                            words.translate("action.delete.sure", job.id().value()),
                            null,
                            0)
                    .render(html, permissions.toControl(job));
        }
    }

    private void numericAction(String verb, String name, String label, String field, int value) {
        new Action(
                        "POST",
                        path() + "/" + verb,
                        "{\"" + name + "\":%}",
                        label,
                        null,
                        field,
                        name.equals("workers") ? Math.max(1, value) : value)
                .render(html, permissions.toControl(job));
    }

    private String path() {
        return "/api/v1/jobs/" + job.id();
    }
}

package org.steelworks.ops.node.dashboard.experiment;

import java.util.Comparator;
import java.util.List;
import org.steelworks.core.html.Html;
import org.steelworks.core.job.JobView;
import org.steelworks.ops.node.access.Permissions;
import org.steelworks.ops.node.dashboard.page.JobLinks;
import org.steelworks.ops.node.dashboard.page.Sections;
import org.steelworks.ops.node.dashboard.page.Words;
import org.steelworks.ops.node.http.HistoryRoutes;
import org.steelworks.ops.node.status.ClusterSnapshot;
import org.steelworks.ops.run.curves.LineChart;

/** Renders a run's fork tree, and the forms for forking the run and comparing it with another. */
public record ForksSection(Html html, Words words) {

    /** The maximum number of jobs in the drop-down list. */
    private static final int MAX_JOB_CHOICES = 100;

    public void render(JobView job, ForkTree forkTree, ClusterSnapshot snapshot, Permissions permissions) {
        new Sections(html, words).open("forks", words.translate("forks.title"));
        if (!forkTree.children().isEmpty() || forkTree.step() != null) {
            tree(job, forkTree);
        }
        html.close("section");
        if (permissions.allows("POST", HistoryRoutes.forkPath(job))) {
            renderForkForm(job);
        }
        renderCompareForm(job, snapshot);
    }

    /** @param current the job to highlight */
    void tree(JobView current, ForkTree forkTree) {
        html.open("div", "class", "panel tree").open("ul");
        renderNode(current, forkTree);
        html.close("ul");
        List<JobView> others = forkTree.jobs()
                .filter(job -> !job.id().equals(current.id()))
                .limit(LineChart.MAX_CURVES - 1)
                .toList();
        if (!others.isEmpty()) {
            html.element(
                    "a",
                    words.translate("forks.compare_all"),
                    "href",
                    RunComparisonPage.path(current, others),
                    "class",
                    "button");
        }
        html.close("div");
    }

    private void renderNode(JobView current, ForkTree tree) {
        JobView job = tree.job();
        html.open("li", "data-row", job.id().value()).open("div");
        html.element(
                "a",
                JobLinks.label(job),
                "href",
                "/ui/runs/" + job.id(),
                "aria-current",
                job.id().equals(current.id()) ? "page" : null);
        html.raw(words.badge(job));
        String forkPointText =
                tree.step() == null ? "" : words.translate("forks.from", Words.count(tree.step())) + " · ";
        html.element("span", forkPointText + words.translate("forks.now", Words.count(job.step())), "class", "note");
        html.close("div");
        if (!tree.children().isEmpty()) {
            html.open("ul");
            tree.children().forEach(child -> renderNode(current, child));
            html.close("ul");
        }
        html.close("li");
    }

    private void renderForkForm(JobView job) {
        html.open("p", "id", "fork", "class", "filter").open("span", "class", "action");
        html.open("label").text(words.translate("forks.at") + " ");
        html.open("input", "type", "number", "name", "at", "min", "0", "required", "")
                .close("label");
        html.open("label").text(words.translate("forks.set") + " ");
        html.open("input", "type", "text", "name", "set", "class", "wide", "placeholder", "train.optimizer.lr=1e-4");
        html.close("label").open("label").text(words.translate("forks.skip") + " ");
        html.open("input", "type", "text", "name", "skip", "pattern", "[0-9, ]*")
                .close("label");
        html.element(
                "button",
                words.translate("forks.go"),
                "type",
                "button",
                "data-method",
                "POST",
                "data-call",
                HistoryRoutes.forkPath(job),
                "data-fork",
                "");
        html.element("span", "", "class", "answer", "role", "status")
                .close("span")
                .close("p");
    }

    private void renderCompareForm(JobView job, ClusterSnapshot snapshot) {
        List<JobView> others = snapshot.jobs().stream()
                .filter(other -> other.trains() && !other.id().equals(job.id()))
                .sorted(Comparator.comparingLong(JobView::submittedMs).reversed())
                .limit(MAX_JOB_CHOICES)
                .toList();
        if (others.isEmpty()) {
            return;
        }
        html.open(
                "form",
                "id",
                "compare",
                "class",
                "filter",
                "action",
                "/ui/runs/" + job.id() + "/compare",
                "method",
                "get");
        html.open("label")
                .text(words.translate("runs.with") + " ")
                .open("select", "name", RunComparisonPage.WITH_PARAMETER);
        others.forEach(other -> html.element(
                "option", JobLinks.label(other), "value", other.id().value()));
        html.close("select").close("label");
        html.element("button", words.translate("compare.go"), "type", "submit").close("form");
    }
}

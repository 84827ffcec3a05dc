package org.steelworks.ops.node.dashboard.experiment;

import org.steelworks.core.html.Html;
import org.steelworks.core.job.JobView;
import org.steelworks.ops.node.dashboard.page.JobLinks;
import org.steelworks.ops.node.dashboard.page.Language;
import org.steelworks.ops.node.dashboard.page.PageLayout;
import org.steelworks.ops.node.dashboard.page.Words;
import org.steelworks.ops.node.http.HistoryRoutes;
import org.steelworks.ops.run.history.Sample;

/** Renders the page that lists the training samples of one step. */
public final class SamplesPage {

    private SamplesPage() {}

    private static String path(JobView job, long step, int offset) {
        return "/ui/runs/" + job.id() + "/samples?step=" + step + (offset > 0 ? "&offset=" + offset : "");
    }

    public static String render(Language language, HistoryRoutes.Samples page) {
        Words words = new Words(language);
        JobView job = page.job();
        String title = words.translate("samples.title", Words.count(page.step()));
        return new PageLayout(language, path(job, page.step(), page.offset())).renderStatic(title, html -> {
            html.element("h1", title).open("p", "class", "pages contents");
            html.element("a", JobLinks.label(job), "href", "/ui/runs/" + job.id());
            if (page.step() > 1) {
                html.element("a", words.translate("samples.previous"), "href", path(job, page.step() - 1, 0));
            }
            if (page.step() < page.lastStep()) {
                html.element("a", words.translate("samples.next"), "href", path(job, page.step() + 1, 0));
            }
            html.close("p").open("ol", "id", "samples", "class", "questions");
            page.samples().forEach(sample -> sample(html, words, sample));
            html.close("ol");
            int end = page.offset() + page.samples().size();
            if (end < page.total()) {
                html.element(
                        "a",
                        words.translate("samples.more", Words.count(page.total() - end)),
                        "href",
                        path(job, page.step(), end));
            }
        });
    }

    /** Renders the form that opens this page by keyboard. Mouse users can click the loss curve instead. */
    static void form(Html html, Words words, JobView job) {
        html.open("form", "class", "filter samples", "action", "/ui/runs/" + job.id() + "/samples", "method", "get");
        html.open("label").text(words.translate("samples.ask") + " ");
        html.open("input", "type", "number", "name", "step", "min", "1", "required", "")
                .close("label");
        html.element("button", words.translate("filter.go"), "type", "submit").close("form");
    }

    private static void sample(Html html, Words words, Sample sample) {
        html.open("li", "class", "panel")
                .open("h3")
                .text(words.translate("samples.sample", Long.toString(sample.number())));
        if (sample.skipped()) {
            html.element("span", words.translate("samples.skipped"), "class", "badge");
        }
        html.close("h3").open("p", "class", "note said");
        html.raw(Html.escaped(words.translate(
                "samples.block", Long.toString(sample.block()), sample.shard().toString())));
        if (!sample.sources().isEmpty()) {
            html.raw(Html.escaped("\n" + words.translate("samples.sources", String.join(", ", sample.files()))));
        }
        html.close("p").open("p", "class", "said text", "lang", "").raw(Html.escaped(sample.text()));
        html.close("p").close("li");
    }
}

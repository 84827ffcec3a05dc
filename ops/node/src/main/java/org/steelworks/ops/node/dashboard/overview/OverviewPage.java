package org.steelworks.ops.node.dashboard.overview;

import java.util.List;
import org.steelworks.core.html.Html;
import org.steelworks.core.job.JobState;
import org.steelworks.ops.node.dashboard.cluster.AlertSection;
import org.steelworks.ops.node.dashboard.cluster.ControlSection;
import org.steelworks.ops.node.dashboard.page.Language;
import org.steelworks.ops.node.dashboard.page.PageLayout;
import org.steelworks.ops.node.dashboard.page.PageRequest;
import org.steelworks.ops.node.dashboard.page.Sections;
import org.steelworks.ops.node.dashboard.page.Words;
import org.steelworks.ops.node.status.ClusterSnapshot;
import org.steelworks.ops.node.status.RunEvent;
import org.steelworks.ops.node.status.WorkerView;

/** The home page: alerts, jobs, workers and recent events. */
public final class OverviewPage {
    private static final int MAX_WORKERS = 10;
    private static final int MAX_EVENTS = 8;

    private OverviewPage() {}

    public static String render(Language language, ClusterSnapshot snapshot, PageRequest request) {
        Words words = new Words(language);
        return new PageLayout(language, "/").live(words.translate("overview.title"), html -> {
            html.element("h1", words.translate("overview.title"));
            new AlertSection(html, words, snapshot, request).renderAll();
            Sections sections = new Sections(html, words);
            tiles(html, sections, words, snapshot);
            filter(html, words, JobListSection.Options.of(request));
            new JobRows(html, words, snapshot).jobs(request);
            sections.workerSummary(snapshot.workers(), MAX_WORKERS, request.permissions());
            new EventsSection(html, words, request).render(snapshot.events(), MAX_EVENTS, true);
        });
    }

    /** Renders the job filter. The form is outside any section, so that live updates do not reset the input. */
    private static void filter(Html html, Words words, JobListSection.Options options) {
        new Sections(html, words).openSearchForm("/", words.translate("filter.text"), options.text());
        html.open("label").text(words.translate("filter.state") + " ");
        html.open("select", "name", "state");
        html.element("option", words.translate("filter.all"), "value", "");
        for (JobListSection.Group group : JobListSection.Group.values()) {
            html.element(
                    "option",
                    words.translate("filter." + group.key()),
                    "value",
                    group.key(),
                    "selected",
                    group.key().equals(options.state()) ? "" : null);
        }
        html.close("select").close("label");
        if (options.column().isPresent()) {
            html.open("input", "type", "hidden", "name", Sections.SORT, "value", options.sort());
        }
        html.element("button", words.translate("filter.go"), "type", "submit").close("form");
    }

    private static void tiles(Html html, Sections sections, Words words, ClusterSnapshot snapshot) {
        long up = snapshot.members().stream()
                .filter(member -> member.status().equals("up") && member.reachable())
                .count();
        long busy = count(snapshot, WorkerView.State.RUNNING);
        long lost = count(snapshot, WorkerView.State.LOST);
        long running =
                snapshot.jobs().stream().filter(job -> job.state().active()).count();
        long queued = snapshot.jobs().stream()
                .filter(job -> job.state() == JobState.QUEUED)
                .count();
        List<RunEvent> recoveries = snapshot.events().stream()
                .filter(event -> event.recoverySeconds() != null)
                .toList();
        String lastRecovery =
                recoveries.isEmpty() ? "–" : Words.number(recoveries.get(0).recoverySeconds(), 2) + " s";
        String topAlert = snapshot.openAlerts().isEmpty()
                ? ""
                : words.alertMessages().description(snapshot.openAlerts().get(0)) + ". ";
        String summary = topAlert
                + words.translate("overview.summary", busy, snapshot.workers().size(), lost, running, queued);
        html.open("section", "id", "tiles", "data-section", "", "data-announce", summary);
        html.element("h2", words.translate("overview.now"), "class", "quiet").open("dl", "class", "tiles");
        int missing = snapshot.missing().size();
        sections.tile(
                words.translate("tile.members"),
                up + " / " + (snapshot.members().size() + missing),
                missing == 0
                        ? words.translate("tile.members.under")
                        : words.translate("tile.members.missing", missing));
        sections.tile(
                words.translate("tile.workers"),
                Words.count(busy) + " / " + Words.count(snapshot.workers().size()),
                lost == 0 ? words.translate("tile.workers.under") : words.translate("tile.workers.lost", lost));
        sections.tile(words.translate("tile.jobs"), Long.toString(running), words.translate("tile.jobs.under", queued));
        sections.tile(
                words.translate("tile.recovery"),
                lastRecovery,
                words.translate("tile.recovery.under", recoveries.size()));
        sections.tile(
                words.translate("control.leader"),
                snapshot.control().leader().isEmpty() ? "–" : snapshot.control().leader(),
                words.translate("tile.database", ControlSection.databaseState(words, snapshot.control())));
        html.close("dl").close("section");
    }

    private static long count(ClusterSnapshot snapshot, WorkerView.State state) {
        return snapshot.workers().stream()
                .filter(worker -> worker.state() == state)
                .count();
    }
}

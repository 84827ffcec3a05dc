package org.steelworks.ops.node.dashboard;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.steelworks.core.html.Html;
import org.steelworks.core.job.JobView;
import org.steelworks.core.job.LeadingMetric;
import org.steelworks.core.reason.Reason;
import org.steelworks.ops.node.status.ClusterSnapshot;
import org.steelworks.ops.node.status.RunEvent;
import org.steelworks.ops.node.status.RunFacts;
import org.steelworks.ops.node.status.WorkerView;
import org.steelworks.ops.platform.health.ActorView;
import org.steelworks.ops.run.curves.MetricNames;
import org.steelworks.ops.run.files.Eta;

/** The sections that several pages show. Each has an id and is replaced as a whole when it changes. */
record Sections(Html html, Words words) {

    void open(String id, String title) {
        html.open("section", "id", id, "data-section", "").element("h2", title);
    }

    private void close() {
        html.close("section");
    }

    /** Renders one page of workers, with pagination links. */
    void workers(List<WorkerView> all, PageRequest request) {
        Page<WorkerView> page = request.filterAndPage(
                "workers",
                all,
                worker -> Stream.of(worker.id(), worker.job(), Objects.toString(worker.lastFailure(), null)),
                NeedsAttention::worker);
        open("workers", words.translate("workers.title"));
        workers(page.rows(), emptyText(request, "workers.none"));
        renderPagination(page, "workers", "workers", request);
        close();
    }

    /**
     * Renders all workers if they fit on one page. Otherwise renders {@code limit} workers, starting with those that
     * need attention, and a link to the full list.
     */
    void workerSummary(List<WorkerView> all, int limit) {
        boolean fitsOnePage = all.size() <= Page.ROWS;
        open("workers", words.translate("workers.title"));
        workers(fitsOnePage ? all : problemsFirst(all).subList(0, limit), words.translate("workers.none"));
        if (!fitsOnePage) {
            html.open("p", "class", "pages");
            html.element("a", words.translate("workers.all", Words.count(all.size())), "href", "/ui/cluster#workers");
            html.close("p");
        }
        close();
    }

    private static List<WorkerView> problemsFirst(List<WorkerView> all) {
        return PageRequest.EMPTY
                .filterAndPage("workers", all, worker -> Stream.of(worker.id()), NeedsAttention::worker)
                .rows();
    }

    /** Returns the placeholder text for an empty table. */
    String emptyText(PageRequest request, String key) {
        return words.translate(request.text().isEmpty() ? key : "filter.none");
    }

    private void workers(List<WorkerView> workers, String emptyText) {
        Table table = new Table(
                html,
                words.translate("workers.caption"),
                List.of(
                        words.translate("col.worker"),
                        words.translate("col.state"),
                        "!" + words.translate("col.failure"),
                        words.translate("col.device"),
                        "#" + words.translate("col.pid"),
                        words.translate("col.job"),
                        "#" + words.translate("col.step"),
                        "#" + words.translate("col.generation"),
                        "#" + words.translate("col.restarts"),
                        words.translate("col.progress"),
                        words.translate("col.action")),
                emptyText);
        for (WorkerView worker : workers) {
            Reason failure = worker.exclusion() == null
                    ? worker.lastFailure()
                    : worker.exclusion().reason();
            table.row(
                    worker.id(),
                    text(worker.id()),
                    words.badge(worker.state()),
                    failure == null ? "–" : words.reason(failure),
                    text(worker.device()),
                    "#" + (worker.pid() == 0 ? "–" : Long.toString(worker.pid())),
                    worker.job() == null ? "–" : jobLink(worker.job()),
                    "#" + Words.count(worker.step()),
                    "#" + (worker.generation() == 0 ? "–" : Long.toString(worker.generation())),
                    "#" + worker.restarts(),
                    words.age(worker.progressMs()),
                    Action.restart(worker.id(), words).toHtml() + " "
                            + Action.exclude(worker.id(), worker.exclusion() == null, words)
                                    .toHtml() + " "
                            + new Html()
                                    .element(
                                            "a",
                                            words.translate("action.log"),
                                            "href",
                                            "/ui/workers/" + worker.id() + "/logs"));
        }
        table.end();
    }

    /** Renders one page of actors, with pagination links. */
    void actors(List<ActorView> all, PageRequest request) {
        Page<ActorView> page = request.filterAndPage(
                "actors",
                all,
                actor -> Stream.of(actor.role(), actor.node() + actor.path(), actor.lastFailure()),
                NeedsAttention::actor);
        open("actors", words.translate("actors.title"));
        Table table = new Table(
                html,
                words.translate("actors.caption"),
                List.of(
                        words.translate("col.role"),
                        words.translate("col.state"),
                        words.translate("col.node"),
                        "#" + words.translate("col.mailbox"),
                        "#" + words.translate("col.restarts"),
                        words.translate("col.progress"),
                        "!" + words.translate("col.failure"),
                        words.translate("col.path")),
                emptyText(request, "actors.none"));
        for (ActorView actor : page.rows()) {
            table.row(
                    actor.node() + actor.path(),
                    words.name("role", actor.role()),
                    words.badge(actor.state()),
                    text(actor.node()),
                    "#" + Words.count(actor.mailbox()),
                    "#" + actor.restarts(),
                    words.age(actor.progressMs()),
                    actor.lastFailure() == null ? "–" : words.reason(Reason.plain(actor.lastFailure())),
                    code(actor.path()));
        }
        table.end();
        renderPagination(page, "actors", "actors", request);
        close();
    }

    /** Renders one page of the jobs that match the filter, with pagination links. */
    void jobs(ClusterSnapshot snapshot, PageRequest request) {
        Page<JobView> page = JobListSection.of(snapshot.jobs(), JobListSection.Options.of(request));
        open("jobs", words.translate("jobs.title"));
        table(snapshot, page.rows(), words.translate(snapshot.jobs().isEmpty() ? "jobs.none" : "jobs.none_such"));
        renderPagination(page, JobListSection.PAGE, "jobs", request);
        close();
    }

    /** Renders the jobs that a pipeline has created for its stages so far. */
    void stages(ClusterSnapshot snapshot, JobView pipeline) {
        Path dir = Path.of(pipeline.dir());
        open("stages", words.translate("stages.title"));
        table(
                snapshot,
                snapshot.jobs().stream()
                        .filter(job -> dir.equals(Path.of(job.dir()).getParent()))
                        .toList(),
                words.translate("stages.none"));
        close();
    }

    private void table(ClusterSnapshot snapshot, List<JobView> jobs, String emptyText) {
        Table jobTable = new Table(
                html,
                words.translate("jobs.caption"),
                List.of(
                        words.translate("col.job"),
                        words.translate("col.state"),
                        "!" + words.translate("col.reason"),
                        words.translate("col.done"),
                        "#" + words.translate("col.left"),
                        "#" + words.translate("col.metric"),
                        "#" + words.translate("col.rate"),
                        "#" + words.translate("col.workers"),
                        "#" + words.translate("col.priority"),
                        words.translate("col.changed")),
                emptyText);
        for (JobView job : jobs) {
            String name = job.name().equals(job.id().value())
                    ? ""
                    : new Html().element("div", job.name(), "class", "sub").toString();
            jobTable.row(
                    job.id().value(),
                    jobLink(job.id().value()) + name + ownerAndGroup(job),
                    words.badge(job, snapshot),
                    words.cause(job)
                            + (Action.canRepair(job)
                                    ? "<div>" + Action.resume(job, words).toHtml() + "</div>"
                                    : ""),
                    progressBar(job),
                    "#" + timeLeft(snapshot, job),
                    "#" + leadingMetric(job),
                    "#" + Words.number(snapshot.isStalled(job) ? null : job.tokensPerSecond(), 0),
                    "#" + job.workers(),
                    "#" + job.priority(),
                    words.age(job.changedMs()));
        }
        jobTable.end();
    }

    private String ownerAndGroup(JobView job) {
        Html line = new Html()
                .open("div", "class", "sub")
                .text(job.owner() == null ? "" : job.owner().name());
        if (job.group() != null) {
            line.text(" · ").element("a", words.translate("group.link"), "href", GroupPage.path(job));
        }
        return line.close("div").toString();
    }

    private String leadingMetric(JobView job) {
        if (job.loss() == null) {
            return "–";
        }
        LeadingMetric metric =
                Objects.requireNonNullElse(job.leading(), new LeadingMetric(MetricNames.LOSS, job.loss()));
        return Words.number(metric.value(), 4) + new Html().element("div", words.metric(metric.name()), "class", "sub");
    }

    /** Formats a job's remaining time at the current rate, or a dash if it is unknown. */
    static String timeLeft(ClusterSnapshot snapshot, JobView job) {
        RunFacts run = snapshot.runs().get(job.id().value());
        Double seconds = run == null || snapshot.isStalled(job) ? null : run.secondsLeft(job);
        return seconds == null ? "–" : Eta.format(seconds);
    }

    /**
     * Renders the pagination links of a table.
     *
     * @param key the query parameter with the table's page number
     */
    void renderPagination(Page<?> page, String key, String section, PageRequest request) {
        if (page.pageCount() == 1) {
            return;
        }
        html.open(
                "nav",
                "class",
                "pages",
                "aria-label",
                words.translate("pages.label", words.translate(section + ".title")));
        if (page.number() > 1) {
            html.element(
                    "a",
                    words.translate("pages.before"),
                    "href",
                    request.pageUrl(key, page.number() - 1, section),
                    "rel",
                    "prev");
        }
        html.element(
                "span",
                words.translate(
                        "pages.here", page.number(), Words.count(page.pageCount()), Words.count(page.totalRows())));
        if (page.number() < page.pageCount()) {
            html.element(
                    "a",
                    words.translate("pages.next"),
                    "href",
                    request.pageUrl(key, page.number() + 1, section),
                    "rel",
                    "next");
        }
        html.close("nav");
    }

    /** Renders the job filter. The form is outside any section, so that live updates do not reset the input. */
    void filter(JobListSection.Options options) {
        openSearchForm("/", words.translate("filter.text"), options.text());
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
        html.element("button", words.translate("filter.go"), "type", "submit").close("form");
    }

    /** Opens a form with a search field. The caller closes it. */
    private void openSearchForm(String path, String label, String text) {
        html.open("form", "class", "filter", "action", path, "method", "get", "role", "search");
        html.open("label").text(label + " ");
        html.open("input", "type", "search", "name", "q", "value", text, "maxlength", "100");
        html.close("label");
    }

    /** Renders the search form for nodes, workers and actors. */
    void filter(PageRequest request) {
        openSearchForm("/ui/cluster", words.translate("filter.cluster"), request.text());
        html.element("button", words.translate("filter.go"), "type", "submit").close("form");
    }

    /** Renders one page of {@code rows} events, newest first, with pagination links. */
    void events(List<RunEvent> events, int rows, boolean withJob, PageRequest request) {
        Page<RunEvent> page = Page.of(events, request.page("events"), rows);
        open("events", words.translate("events.title"));
        List<String> headings = new ArrayList<>(List.of(
                words.translate("col.time"),
                words.translate("col.event"),
                words.translate("col.worker"),
                "#" + words.translate("col.generation"),
                "#" + words.translate("col.step"),
                "!" + words.translate("col.reason")));
        if (withJob) {
            headings.add(1, words.translate("col.job"));
        }
        Table table = new Table(html, words.translate("events.caption"), headings, words.translate("events.none"));
        for (RunEvent event : page.rows()) {
            List<String> cells = new ArrayList<>(List.of(
                    words.age(event.timeMs()),
                    words.eventBadge(event.type()),
                    event.worker() == null ? "–" : text(event.worker()),
                    "#" + (event.generation() == null ? "–" : event.generation().toString()),
                    "#" + (event.step() == null ? "–" : Words.count(event.step())),
                    reason(event)));
            if (withJob) {
                cells.add(1, event.job() == null ? "–" : jobLink(event.job()));
            }
            table.row(event.timeMs() + event.type(), cells.toArray(new String[0]));
        }
        table.end();
        renderPagination(page, "events", "events", request);
        close();
    }

    private String reason(RunEvent event) {
        String reason = words.reason(event.reason());
        return event.recoverySeconds() == null
                ? reason
                : text(words.translate("events.recovered", Words.number(event.recoverySeconds(), 2)))
                        + (reason.isEmpty() ? "" : " · " + reason);
    }

    /** Returns a job's progress bar with its step counts. */
    String progressBar(JobView job) {
        if (job.steps() == 0) {
            return "–";
        }
        String label = Words.count(job.step()) + " / " + Words.count(job.steps());
        return new Html()
                .open("span", "class", "done")
                .element(
                        "progress",
                        label,
                        "max",
                        Long.toString(job.steps()),
                        "value",
                        Long.toString(Math.min(job.step(), job.steps())),
                        "aria-label",
                        label)
                .element("span", label)
                .close("span")
                .toString();
    }

    void tile(String label, String value, String caption) {
        html.open("div", "class", "tile")
                .element("dt", label)
                .open("dd")
                .element("strong", value)
                .element("span", caption)
                .close("dd")
                .close("div");
    }

    static String text(String text) {
        return new Html().text(text).toString();
    }

    private static String code(String text) {
        return new Html().element("code", text).toString();
    }

    static String jobLink(String id) {
        return new Html().element("a", id, "href", "/ui/runs/" + id).toString();
    }
}

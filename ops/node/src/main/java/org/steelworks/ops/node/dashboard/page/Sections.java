package org.steelworks.ops.node.dashboard.page;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.steelworks.core.html.Html;
import org.steelworks.core.job.JobView;
import org.steelworks.core.reason.Reason;
import org.steelworks.ops.node.access.Permissions;
import org.steelworks.ops.node.status.ClusterSnapshot;
import org.steelworks.ops.node.status.DeviceAlerts;
import org.steelworks.ops.node.status.RunFacts;
import org.steelworks.ops.node.status.WorkerView;
import org.steelworks.ops.run.plan.Eta;

/** The sections that several pages show. Each has an id and is replaced as a whole when it changes. */
public record Sections(Html html, Words words) {
    /** The query parameter with the key of the column to sort by, after a minus sign for a descending order. */
    public static final String SORT = "sort";

    /** The query parameter for the page number of a list of jobs. */
    public static final String PAGE = "page";

    private static final int MAX_JOB_LINKS = 3;

    public void open(String id, String title) {
        html.open("section", "id", id, "data-section", "").element("h2", title);
    }

    private void close() {
        html.close("section");
    }

    /** Renders one page of workers, with pagination links. */
    public void workers(List<WorkerView> all, PageRequest request) {
        Page<WorkerView> page = request.filterAndPage(
                "workers",
                all,
                worker -> Stream.of(worker.id(), worker.job(), Objects.toString(worker.lastFailure(), null)),
                NeedsAttention::worker);
        open("workers", words.translate("workers.title"));
        workers(page.rows(), emptyText(request, "workers.none"), request.permissions());
        renderPagination(page, "workers", "workers", request);
        close();
    }

    /**
     * Renders all workers if they fit on one page. Otherwise renders {@code limit} workers, starting with those that
     * need attention, and a link to the full list.
     */
    public void workerSummary(List<WorkerView> all, int limit, Permissions permissions) {
        boolean fitsOnePage = all.size() <= Page.ROWS;
        open("workers", words.translate("workers.title"));
        workers(fitsOnePage ? all : problemsFirst(all).subList(0, limit), words.translate("workers.none"), permissions);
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
    public String emptyText(PageRequest request, String key) {
        return words.translate(request.text().isEmpty() ? key : "filter.none");
    }

    private void workers(List<WorkerView> workers, String emptyText, Permissions permissions) {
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
                    ? (worker.busy() == null ? worker.lastFailure() : worker.busy())
                    : DeviceAlerts.withoutDoubt(worker.exclusion().reason());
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
                    workerActions(worker, permissions));
        }
        table.end();
    }

    private String workerActions(WorkerView worker, Permissions permissions) {
        List<String> actions = new ArrayList<>();
        Action.restart(worker.id(), words).toHtml(permissions).ifPresent(actions::add);
        Action.exclude(worker.id(), worker.exclusion() == null, words)
                .toHtml(permissions)
                .ifPresent(actions::add);
        String log = "/ui/workers/" + worker.id() + "/logs";
        if (permissions.allows("GET", log)) {
            actions.add(new Html()
                    .element("a", words.translate("action.log"), "href", log)
                    .toString());
        }
        return actions.isEmpty() ? "–" : String.join(" ", actions);
    }

    /** Formats a job's remaining time at the current rate, or a dash if it is unknown. */
    public static String timeLeft(ClusterSnapshot snapshot, JobView job) {
        Double seconds = secondsLeft(snapshot, job);
        return seconds == null ? "–" : Eta.format(seconds);
    }

    public static @Nullable Double secondsLeft(ClusterSnapshot snapshot, JobView job) {
        RunFacts run = snapshot.runs().get(job.id().value());
        return run == null || snapshot.isStalled(job) ? null : run.secondsLeft(job);
    }

    /**
     * Renders the links that sort a table and return to its first page. They stand above the table, because a narrow
     * screen hides its headings.
     *
     * @param headings the links' texts by column key. The empty key is the default order, which has no direction
     * @param sort the current value of {@link #SORT}
     */
    public void sortLinks(Map<String, String> headings, String sort, String section, PageRequest request) {
        PageRequest firstPage = request.without(PAGE);
        html.open("p", "class", "sorting").text(words.translate("group.sort"));
        headings.forEach((key, heading) -> {
            boolean ascending = !key.isEmpty() && sort.equals(key);
            boolean descending = sort.equals("-" + key);
            html.element(
                    "a",
                    heading + (ascending ? " ↑" : descending ? " ↓" : ""),
                    "href",
                    firstPage.url(SORT, (ascending ? "-" : "") + key, section),
                    "aria-current",
                    descending || sort.equals(key) ? "true" : null);
        });
        html.close("p");
    }

    /**
     * Renders the pagination links of a table.
     *
     * @param key the query parameter with the table's page number
     */
    public void renderPagination(Page<?> page, String key, String section, PageRequest request) {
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

    /** Opens a form with a search field. The caller closes it. */
    public void openSearchForm(String path, String label, String text) {
        html.open("form", "class", "filter", "action", path, "method", "get", "role", "search");
        html.open("label").text(label + " ");
        html.open("input", "type", "search", "name", "q", "value", text, "maxlength", "100");
        html.close("label");
    }

    /** Renders the search form for nodes, workers and actors. */
    public void filter(PageRequest request) {
        openSearchForm("/ui/cluster", words.translate("filter.cluster"), request.text());
        html.element("button", words.translate("filter.go"), "type", "submit").close("form");
    }

    public void tile(String label, String value, String caption) {
        html.open("div", "class", "tile")
                .element("dt", label)
                .open("dd")
                .element("strong", value)
                .element("span", caption)
                .close("dd")
                .close("div");
    }

    public static String text(String text) {
        return new Html().text(text).toString();
    }

    /**
     * Returns the link that opens or folds a row.
     *
     * @param label HTML
     */
    public static String toggle(PageRequest request, String row, String section, String label) {
        String open = Boolean.toString(request.isOpen(row));
        return new Html()
                .open(
                        "a",
                        "href",
                        request.toggleUrl(row, section),
                        "class",
                        "toggle",
                        "aria-expanded",
                        open,
                        "data-view",
                        "")
                .raw(label)
                .close("a")
                .toString();
    }

    /** Links to the first few of some jobs, and counts the others. */
    public static String jobLinks(Words words, Collection<String> ids) {
        String links = ids.stream().limit(MAX_JOB_LINKS).map(Sections::jobLink).collect(Collectors.joining(", "));
        return ids.size() <= MAX_JOB_LINKS
                ? links
                : links + ", " + text(words.translate("attention.more", ids.size() - MAX_JOB_LINKS));
    }

    public static String jobLink(String id) {
        return new Html()
                .element("a", id, "href", "/ui/runs/" + id, "class", "id")
                .toString();
    }
}

package org.steelworks.ops.node.dashboard.overview;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.steelworks.core.html.Html;
import org.steelworks.core.job.JobView;
import org.steelworks.ops.node.dashboard.page.Action;
import org.steelworks.ops.node.dashboard.page.JobLinks;
import org.steelworks.ops.node.dashboard.page.Page;
import org.steelworks.ops.node.dashboard.page.PageRequest;
import org.steelworks.ops.node.dashboard.page.Sections;
import org.steelworks.ops.node.dashboard.page.Table;
import org.steelworks.ops.node.dashboard.page.Words;
import org.steelworks.ops.node.status.ClusterSnapshot;

/** Renders jobs as a table. A sweep is one row, which opens. */
public record JobRows(Html html, Words words, ClusterSnapshot snapshot) {
    /** Renders one page of the jobs that match the filter, with pagination links. */
    void jobs(PageRequest request) {
        Sections sections = new Sections(html, words);
        JobListSection.Options options = JobListSection.Options.of(request);
        Page<List<JobView>> page = JobListSection.of(snapshot, options);
        sections.open("jobs", words.translate("jobs.title"));
        if (snapshot.jobs().size() > 1) {
            Map<String, String> headings = new LinkedHashMap<>(Map.of("", words.translate("jobs.default_order")));
            for (JobListSection.Column column : JobListSection.Column.values()) {
                headings.put(column.key(), words.translate("col." + column.key()));
            }
            sections.sortLinks(headings, options.column().isPresent() ? options.sort() : "", "jobs", request);
        }
        Table table = open(words.translate(snapshot.jobs().isEmpty() ? "jobs.none" : "jobs.none_such"));
        for (List<JobView> row : page.rows()) {
            if (row.size() == 1) {
                addJob(table, row.get(0), false, request);
            } else {
                addSweep(table, row, request);
            }
        }
        table.end();
        sections.renderPagination(page, Sections.PAGE, "jobs", request);
        html.close("section");
    }

    /** Renders the jobs that a pipeline has created for its stages so far. */
    public void stages(JobView pipeline, PageRequest request) {
        Path dir = Path.of(pipeline.dir());
        new Sections(html, words).open("stages", words.translate("stages.title"));
        Table table = open(words.translate("stages.none"));
        snapshot.jobs().stream()
                .filter(job -> dir.equals(Path.of(job.dir()).getParent()))
                .forEach(job -> addJob(table, job, false, request));
        table.end();
        html.close("section");
    }

    private Table open(String emptyText) {
        return new Table(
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
    }

    private void addJob(Table table, JobView job, boolean inSweep, PageRequest request) {
        table.row(
                job.id().value(),
                heading(job, inSweep),
                words.badge(job, snapshot),
                words.cause(job)
                        + (Action.canRepair(job)
                                ? Action.resume(job, words)
                                        .toHtml(request.permissions().toControl(job))
                                        .map(button -> "<div>" + button + "</div>")
                                        .orElse("")
                                : ""),
                progressBar(job.step(), job.steps()),
                "#" + Sections.timeLeft(snapshot, job),
                "#" + leadingMetric(job),
                "#" + Words.number(JobListSection.rate(List.of(job), snapshot), 0),
                "#" + job.workers(),
                "#" + job.priority(),
                words.age(job.changedMs()));
    }

    /** A long name takes both lines. Otherwise the second one has the id, the owner and the group. */
    private String heading(JobView job, boolean inSweep) {
        String name = inSweep && job.name().startsWith(job.group() + " ")
                ? job.name().substring(job.group().length() + 1)
                : job.name();
        Html cell = new Html().open("div", "class", inSweep ? "job depth-1" : "job");
        cell.element("a", name, "href", "/ui/runs/" + job.id(), "title", JobLinks.label(job));
        List<String> details = new ArrayList<>();
        if (!job.name().equals(job.id().value())) {
            details.add(Sections.text(job.id().value()));
        }
        if (job.owner() != null && !inSweep) {
            details.add(Sections.text(job.owner().name()));
        }
        if (job.group() != null && !inSweep) {
            details.add(groupLink(job, words.translate("group.link")));
        }
        return cell.open("div", "class", "sub")
                .raw(String.join(" · ", details))
                .close("div")
                .close("div")
                .toString();
    }

    private static String groupLink(JobView member, String text) {
        return new Html().element("a", text, "href", JobLinks.groupPath(member)).toString();
    }

    private void addSweep(Table table, List<JobView> jobs, PageRequest request) {
        JobView oldest =
                Collections.min(jobs, Comparator.comparing(job -> job.id().value()));
        String key = "group-" + oldest.id();
        Map<String, Long> badges = jobs.stream()
                .collect(Collectors.groupingBy(
                        job -> words.badge(job, snapshot), LinkedHashMap::new, Collectors.counting()));
        table.row(
                key,
                new Html()
                        .open("div", "class", "job", "title", oldest.group())
                        .raw(Sections.toggle(request, key, "jobs", Sections.text(oldest.group())))
                        .element(
                                "div",
                                oldest.owner() == null ? "" : oldest.owner().name(),
                                "class",
                                "sub")
                        .close("div")
                        .toString(),
                badges.entrySet().stream()
                        .map(badge -> "<div class=\"tally\">" + Words.count(badge.getValue()) + " × " + badge.getKey()
                                + "</div>")
                        .collect(Collectors.joining()),
                groupLink(oldest, words.translate("group.size", Words.count(jobs.size()))),
                progressBar(JobListSection.step(jobs), JobListSection.steps(jobs)),
                "#–",
                "#–",
                "#" + Words.number(JobListSection.rate(jobs, snapshot), 0),
                "#" + JobListSection.workers(jobs),
                "#" + JobListSection.priority(jobs),
                words.age(JobListSection.changedMs(jobs)));
        if (request.isOpen(key)) {
            jobs.stream().limit(Page.ROWS).forEach(job -> addJob(table, job, true, request));
            if (jobs.size() > Page.ROWS) {
                table.note(groupLink(oldest, words.translate("group.all", Words.count(jobs.size()))));
            }
        }
    }

    private String leadingMetric(JobView job) {
        return JobListSection.metric(job)
                .map(metric -> Words.number(metric.value(), 4)
                        + new Html().element("div", words.metric(metric.name()), "class", "sub"))
                .orElse("–");
    }

    private static String progressBar(long step, long steps) {
        if (steps == 0) {
            return "–";
        }
        String label = Words.count(step) + " / " + Words.count(steps);
        return new Html()
                .open("span", "class", "done")
                .element(
                        "progress",
                        label,
                        "max",
                        Long.toString(steps),
                        "value",
                        Long.toString(Math.min(step, steps)),
                        "aria-label",
                        label)
                .element("span", label)
                .close("span")
                .toString();
    }
}

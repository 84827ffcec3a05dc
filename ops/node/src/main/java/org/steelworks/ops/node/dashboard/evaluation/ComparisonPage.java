package org.steelworks.ops.node.dashboard.evaluation;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.steelworks.core.html.Html;
import org.steelworks.core.job.JobState;
import org.steelworks.core.job.JobView;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.spec.RunKind;
import org.steelworks.eval.compare.ComparedTask;
import org.steelworks.eval.compare.Comparison;
import org.steelworks.eval.compare.OutcomeFilter;
import org.steelworks.eval.compare.Pair;
import org.steelworks.eval.compare.Question;
import org.steelworks.eval.result.ResultFiles;
import org.steelworks.ops.jobs.eval.EvalScores;
import org.steelworks.ops.node.dashboard.page.Language;
import org.steelworks.ops.node.dashboard.page.Page;
import org.steelworks.ops.node.dashboard.page.PageLayout;
import org.steelworks.ops.node.dashboard.page.Sections;
import org.steelworks.ops.node.dashboard.page.Words;
import org.steelworks.ops.node.status.ClusterSnapshot;

/** The page that compares two evaluation jobs, question by question. */
public record ComparisonPage(Words words, Html html, JobView job, ComparisonOptions options) {
    /** The number of questions per page. */
    static final int PAGE_SIZE = 20;
    /** The maximum number of jobs in the drop-down list. */
    private static final int MAX_JOB_CHOICES = 200;

    public static String render(
            Language language,
            JobView job,
            ClusterSnapshot snapshot,
            ComparisonOptions options,
            ComparisonCache comparisons) {
        Words words = new Words(language);
        return new PageLayout(language, path(job) + options.query()).live(words.translate("compare.title"), html -> {
            html.element("h1", words.translate("compare.title"));
            ComparisonPage page = new ComparisonPage(words, html, job, options);
            Optional<JobView> other = snapshot.jobs().stream()
                    .filter(candidate -> candidate.id().value().equals(options.otherJobId()) && isEvaluation(candidate))
                    .findFirst();
            renderJobPicker(html, words, job, snapshot, options.otherJobId());
            if (options.otherJobId().isEmpty()) {
                return;
            }
            if (other.isEmpty()) {
                page.renderPlaceholder(Sections.text(words.translate("compare.no_job", options.otherJobId())));
                return;
            }
            new ComparisonSections(html, words).renderHeadings(jobHeading(job), jobHeading(other.get()));
            page.compare(other.get(), comparisons);
        });
    }

    public static boolean isEvaluation(JobView job) {
        return RunKind.ofJob(job.kind()) == RunKind.EVAL;
    }

    private static String path(JobView job) {
        return "/ui/runs/" + job.id() + "/compare";
    }

    private static String jobHeading(JobView job) {
        return new Html()
                .raw(Sections.jobLink(job.id().value()))
                .element("p", job.name(), "class", "note")
                .toString();
    }

    /** Renders the form for choosing the other evaluation, with the newest first. */
    public static void renderJobPicker(
            Html html, Words words, JobView job, ClusterSnapshot snapshot, String selectedJobId) {
        List<JobView> others = snapshot.jobs().stream()
                .filter(candidate -> isEvaluation(candidate) && !candidate.id().equals(job.id()))
                .sorted(Comparator.comparingLong(JobView::changedMs).reversed())
                .limit(MAX_JOB_CHOICES)
                .toList();
        html.open("section", "id", "compare", "data-section", "");
        html.element("h2", words.translate("compare.choose"));
        if (others.isEmpty()) {
            html.element("p", words.translate("compare.none"), "class", "nothing")
                    .close("section");
            return;
        }
        html.open("form", "class", "filter", "action", path(job), "method", "get");
        html.open("label").text(words.translate("compare.with") + " ");
        html.open("select", "name", ComparisonOptions.OTHER);
        for (JobView other : others) {
            String id = other.id().value();
            String name = other.name().equals(id) ? id : id + " · " + other.name();
            html.element("option", name, "value", id, "selected", id.equals(selectedJobId) ? "" : null);
        }
        html.close("select").close("label");
        html.element("button", words.translate("compare.go"), "type", "submit");
        html.close("form").close("section");
    }

    /** Renders a message in place of the comparison. A live update fills in the sections once results are available. */
    private void renderPlaceholder(String messageHtml) {
        html.open("section", "id", "compared", "data-section", "");
        html.open("p", "class", "reason").raw(messageHtml).close("p").close("section");
        html.open("section", "id", "questions", "data-section", "").close("section");
    }

    private void compare(JobView other, ComparisonCache comparisons) {
        try {
            Optional<ResultFiles> first = EvalScores.files(Path.of(job.dir()));
            Optional<ResultFiles> second = EvalScores.files(Path.of(other.dir()));
            if (first.isEmpty() || second.isEmpty()) {
                JobView jobWithoutResults = first.isEmpty() ? job : other;
                String messageKey =
                        jobWithoutResults.state() == JobState.SUCCEEDED ? "compare.gone" : "compare.not_yet";
                renderPlaceholder(Sections.text(words.translate(messageKey, jobWithoutResults.id())));
                return;
            }
            Comparison comparison = comparisons.of(first.get(), second.get());
            List<Pair> pairs = comparison.pairs(options.task(), options.outcomeFilter());
            Page<Pair> page = Page.of(pairs, options.page(), PAGE_SIZE);
            List<Question> questions = comparison.read(page.rows());
            ComparisonSections sections = new ComparisonSections(html, words);
            sections.tasks(comparison);
            renderFilter(comparison);
            html.open("section", "id", "questions", "data-section", "");
            html.element("h2", words.translate("compare.questions"));
            if (questions.isEmpty()) {
                html.element("p", words.translate("compare.no_questions"), "class", "nothing");
            }
            sections.questions(questions, (page.number() - 1) * PAGE_SIZE + 1);
            pages(page.number(), page.pageCount(), page.totalRows());
            html.close("section");
        } catch (IOException e) {
            renderPlaceholder(words.reason(Reason.plain(e.getMessage())));
        }
    }

    /** The form is outside any section, so that live updates do not reset the selection. */
    private void renderFilter(Comparison comparison) {
        html.open("form", "class", "filter", "action", path(job) + "#questions", "method", "get");
        html.open("input", "type", "hidden", "name", ComparisonOptions.OTHER, "value", options.otherJobId());
        html.open("label").text(words.translate("compare.show") + " ").open("select", "name", ComparisonOptions.SHOWN);
        for (OutcomeFilter outcomeFilter : OutcomeFilter.values()) {
            html.element(
                    "option",
                    words.translate("shown." + outcomeFilter.urlName()),
                    "value",
                    outcomeFilter.urlName(),
                    "selected",
                    outcomeFilter == options.outcomeFilter() ? "" : null);
        }
        html.close("select").close("label");
        html.open("label").text(words.translate("col.task") + " ").open("select", "name", ComparisonOptions.TASK);
        html.element("option", words.translate("filter.all"), "value", "");
        for (ComparedTask task : comparison.tasks()) {
            html.element(
                    "option",
                    task.name(),
                    "value",
                    task.name(),
                    "selected",
                    task.name().equals(options.task()) ? "" : null);
        }
        html.close("select").close("label");
        html.element("button", words.translate("filter.go"), "type", "submit").close("form");
    }

    private void pages(int page, int pages, int questions) {
        html.open("nav", "class", "pages", "aria-label", words.translate("compare.pages"));
        if (page > 1) {
            html.element("a", words.translate("pages.before"), "href", pageUrl(page - 1), "rel", "prev");
        }
        html.element("span", words.translate("compare.here", page, pages, Words.count(questions)));
        if (page < pages) {
            html.element("a", words.translate("pages.next"), "href", pageUrl(page + 1), "rel", "next");
        }
        html.close("nav");
    }

    private String pageUrl(int page) {
        return path(job) + options.withPage(page).query() + "#questions";
    }
}

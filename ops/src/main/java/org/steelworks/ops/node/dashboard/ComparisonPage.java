package org.steelworks.ops.node.dashboard;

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
import org.steelworks.eval.compare.Pair;
import org.steelworks.eval.compare.Question;
import org.steelworks.eval.compare.Shown;
import org.steelworks.eval.result.ResultFiles;
import org.steelworks.ops.jobs.eval.EvalScores;
import org.steelworks.ops.node.status.ClusterSnapshot;

/** The page that compares two evaluation jobs, question by question. */
record ComparisonPage(Words words, Html html, JobView job, ComparisonWish wish) {
    /** The number of questions per page. */
    static final int PAGE = 20;
    /** The maximum number of jobs in the drop-down list. */
    private static final int JOBS = 200;

    static String render(
            Language language, JobView job, ClusterSnapshot snapshot, ComparisonWish wish, Comparisons comparisons) {
        Words words = new Words(language);
        return new Frame(language, path(job) + wish.query()).live(words.say("compare.title"), html -> {
            html.element("h1", words.say("compare.title"));
            ComparisonPage page = new ComparisonPage(words, html, job, wish);
            Optional<JobView> other = snapshot.jobs().stream()
                    .filter(one -> one.id().value().equals(wish.other()) && isEvaluation(one))
                    .findFirst();
            choice(html, words, job, snapshot, wish.other());
            if (wish.other().isEmpty()) {
                return;
            }
            if (other.isEmpty()) {
                page.sentence(Sections.text(words.say("compare.no_job", wish.other())));
                return;
            }
            new ComparisonSections(html, words).sides(side(job), side(other.get()));
            page.compare(other.get(), comparisons);
        });
    }

    static boolean isEvaluation(JobView job) {
        return RunKind.ofJob(job.kind()) == RunKind.EVAL;
    }

    private static String path(JobView job) {
        return "/ui/runs/" + job.id() + "/compare";
    }

    private static String side(JobView job) {
        return new Html()
                .piece(Sections.jobLink(job.id().value()))
                .element("p", job.name(), "class", "note")
                .toString();
    }

    /** Renders the form for choosing the other evaluation, with the newest first. */
    static void choice(Html html, Words words, JobView job, ClusterSnapshot snapshot, String chosen) {
        List<JobView> others = snapshot.jobs().stream()
                .filter(one -> isEvaluation(one) && !one.id().equals(job.id()))
                .sorted(Comparator.comparingLong(JobView::changedMs).reversed())
                .limit(JOBS)
                .toList();
        html.open("section", "id", "compare", "data-section", "");
        html.element("h2", words.say("compare.choose"));
        if (others.isEmpty()) {
            html.element("p", words.say("compare.none"), "class", "nothing").close("section");
            return;
        }
        html.open("form", "class", "filter", "action", path(job), "method", "get");
        html.open("label").text(words.say("compare.with") + " ");
        html.open("select", "name", ComparisonWish.OTHER);
        for (JobView other : others) {
            String id = other.id().value();
            String name = other.name().equals(id) ? id : id + " · " + other.name();
            html.element("option", name, "value", id, "selected", id.equals(chosen) ? "" : null);
        }
        html.close("select").close("label");
        html.element("button", words.say("compare.go"), "type", "submit");
        html.close("form").close("section");
    }

    /** Renders a message in place of the comparison. A live update fills in the sections once results are available. */
    private void sentence(String piece) {
        html.open("section", "id", "compared", "data-section", "");
        html.open("p", "class", "reason").piece(piece).close("p").close("section");
        html.open("section", "id", "questions", "data-section", "").close("section");
    }

    private void compare(JobView other, Comparisons comparisons) {
        try {
            Optional<ResultFiles> first = EvalScores.files(Path.of(job.dir()));
            Optional<ResultFiles> second = EvalScores.files(Path.of(other.dir()));
            if (first.isEmpty() || second.isEmpty()) {
                JobView without = first.isEmpty() ? job : other;
                String why = without.state() == JobState.SUCCEEDED ? "compare.gone" : "compare.not_yet";
                sentence(Sections.text(words.say(why, without.id())));
                return;
            }
            Comparison comparison = comparisons.of(first.get(), second.get());
            List<Pair> pairs = comparison.pairs(wish.task(), wish.shown());
            Page<Pair> page = Page.of(pairs, wish.page(), PAGE);
            List<Question> questions = comparison.read(page.rows());
            ComparisonSections sections = new ComparisonSections(html, words);
            sections.tasks(comparison);
            filter(comparison);
            html.open("section", "id", "questions", "data-section", "");
            html.element("h2", words.say("compare.questions"));
            if (questions.isEmpty()) {
                html.element("p", words.say("compare.no_questions"), "class", "nothing");
            }
            sections.questions(questions, (page.number() - 1) * PAGE + 1);
            pages(page.number(), page.pages(), page.all());
            html.close("section");
        } catch (IOException e) {
            sentence(words.reason(Reason.plain(e.getMessage())));
        }
    }

    /** The form is outside any section, so that live updates do not reset the selection. */
    private void filter(Comparison comparison) {
        html.open("form", "class", "filter", "action", path(job) + "#questions", "method", "get");
        html.open("input", "type", "hidden", "name", ComparisonWish.OTHER, "value", wish.other());
        html.open("label").text(words.say("compare.show") + " ").open("select", "name", ComparisonWish.SHOWN);
        for (Shown shown : Shown.values()) {
            html.element(
                    "option",
                    words.say("shown." + shown.word()),
                    "value",
                    shown.word(),
                    "selected",
                    shown == wish.shown() ? "" : null);
        }
        html.close("select").close("label");
        html.open("label").text(words.say("col.task") + " ").open("select", "name", ComparisonWish.TASK);
        html.element("option", words.say("filter.all"), "value", "");
        for (ComparedTask task : comparison.tasks()) {
            html.element(
                    "option",
                    task.name(),
                    "value",
                    task.name(),
                    "selected",
                    task.name().equals(wish.task()) ? "" : null);
        }
        html.close("select").close("label");
        html.element("button", words.say("filter.go"), "type", "submit").close("form");
    }

    private void pages(int page, int pages, int questions) {
        html.open("nav", "class", "pages", "aria-label", words.say("compare.pages"));
        if (page > 1) {
            html.element("a", words.say("pages.before"), "href", address(page - 1), "rel", "prev");
        }
        html.element("span", words.say("compare.here", page, pages, Words.count(questions)));
        if (page < pages) {
            html.element("a", words.say("pages.next"), "href", address(page + 1), "rel", "next");
        }
        html.close("nav");
    }

    private String address(int page) {
        return path(job) + wish.onPage(page).query() + "#questions";
    }
}

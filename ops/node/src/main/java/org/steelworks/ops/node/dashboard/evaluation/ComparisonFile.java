package org.steelworks.ops.node.dashboard.evaluation;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.steelworks.core.html.Html;
import org.steelworks.core.io.Resources;
import org.steelworks.eval.compare.Comparison;
import org.steelworks.eval.compare.OutcomeFilter;
import org.steelworks.eval.compare.Pair;
import org.steelworks.eval.result.ResultFiles;
import org.steelworks.ops.node.dashboard.page.Language;
import org.steelworks.ops.node.dashboard.page.PageLayout;
import org.steelworks.ops.node.dashboard.page.Words;

/** Renders the comparison of two evaluations as a self-contained HTML file. */
public final class ComparisonFile {
    /** The maximum number of questions in the file. */
    static final int MAX_QUESTIONS = 300;

    private ComparisonFile() {}

    /** Returns the HTML. Questions on which the models disagree come first. */
    public static String render(Comparison comparison) throws IOException {
        Words words = new Words(Language.EN);
        String title = words.translate("compare.title");
        List<Pair> disagreements = comparison.pairs("", OutcomeFilter.DIFFER);
        List<Pair> all = comparison.pairs("", OutcomeFilter.ALL);
        List<Pair> selected = new ArrayList<>(sampleEvenly(disagreements, MAX_QUESTIONS));
        selected.addAll(sampleEvenly(all.subList(disagreements.size(), all.size()), MAX_QUESTIONS - selected.size()));
        Html html = new Html().raw("<!doctype html>");
        html.open("html", "lang", Language.EN.tag()).open("head");
        html.open("meta", "charset", "utf-8");
        html.open("meta", "name", "viewport", "content", "width=device-width, initial-scale=1");
        html.open(
                "meta",
                "http-equiv",
                "Content-Security-Policy",
                "content",
                "default-src 'none'; style-src 'unsafe-inline'");
        html.element("title", title + " · Steelworks")
                .open("style")
                .raw(Resources.text(ComparisonFile.class, PageLayout.RESOURCES + "steel.css"))
                .close("style");
        html.close("head").open("body").open("main").element("h1", title);
        ComparisonSections sections = new ComparisonSections(html, words);
        sections.renderHeadings(
                modelHeading(comparison.firstModel(), comparison.first()),
                modelHeading(comparison.secondModel(), comparison.second()));
        sections.tasks(comparison);
        html.open("section").element("h2", words.translate("compare.questions"));
        html.element(
                "p",
                words.translate(
                        "compare.some",
                        Words.count(selected.size()),
                        Words.count(all.size()),
                        Words.count(disagreements.size())),
                "class",
                "note");
        sections.questions(comparison.read(selected), 1);
        return html.close("section").close("main").close("body").close("html").toString();
    }

    private static String modelHeading(String model, ResultFiles files) {
        return new Html()
                .element("strong", model)
                .element("p", files.name(), "class", "note")
                .toString();
    }

    /** Picks at most {@code maxCount} evenly spaced elements, so that later tasks are also represented. */
    static <T> List<T> sampleEvenly(List<T> all, int maxCount) {
        if (all.size() <= maxCount) {
            return all;
        }
        List<T> selected = new ArrayList<>();
        for (long i = 0; i < maxCount; i++) {
            selected.add(all.get((int) (i * all.size() / maxCount)));
        }
        return selected;
    }
}

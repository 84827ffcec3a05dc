package org.steelworks.ops.node.dashboard;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.steelworks.core.html.Html;
import org.steelworks.core.io.Resources;
import org.steelworks.eval.compare.Comparison;
import org.steelworks.eval.compare.Pair;
import org.steelworks.eval.compare.Shown;
import org.steelworks.eval.result.ResultFiles;

/** Renders the comparison of two evaluations as a self-contained HTML file. */
public final class ComparisonFile {
    /** The maximum number of questions in the file. */
    static final int MOST = 300;

    private ComparisonFile() {}

    /** Returns the HTML. Questions on which the models disagree come first. */
    public static String render(Comparison comparison) throws IOException {
        Words words = new Words(Language.EN);
        String title = words.say("compare.title");
        List<Pair> differ = comparison.pairs("", Shown.DIFFER);
        List<Pair> all = comparison.pairs("", Shown.ALL);
        List<Pair> some = new ArrayList<>(spread(differ, MOST));
        some.addAll(spread(all.subList(differ.size(), all.size()), MOST - some.size()));
        Html html = new Html().piece("<!doctype html>");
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
                .piece(Resources.text(ComparisonFile.class, "steel.css"))
                .close("style");
        html.close("head").open("body").open("main").element("h1", title);
        ComparisonSections compared = new ComparisonSections(html, words);
        compared.sides(
                side(comparison.firstModel(), comparison.first()), side(comparison.secondModel(), comparison.second()));
        compared.tasks(comparison);
        html.open("section").element("h2", words.say("compare.questions"));
        html.element(
                "p",
                words.say(
                        "compare.some", Words.count(some.size()), Words.count(all.size()), Words.count(differ.size())),
                "class",
                "note");
        compared.questions(comparison.read(some), 1);
        return html.close("section").close("main").close("body").close("html").toString();
    }

    private static String side(String model, ResultFiles files) {
        return new Html()
                .element("strong", model)
                .element("p", files.name(), "class", "note")
                .toString();
    }

    /** Picks at most {@code most} evenly spaced elements, so that later tasks are also represented. */
    static <T> List<T> spread(List<T> all, int most) {
        if (all.size() <= most) {
            return all;
        }
        List<T> some = new ArrayList<>();
        for (long i = 0; i < most; i++) {
            some.add(all.get((int) (i * all.size() / most)));
        }
        return some;
    }
}

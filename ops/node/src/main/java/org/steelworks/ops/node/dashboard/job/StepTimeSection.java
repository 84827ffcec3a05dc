package org.steelworks.ops.node.dashboard.job;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.ToDoubleFunction;
import org.steelworks.core.html.Html;
import org.steelworks.core.run.machine.WorkerTime;
import org.steelworks.ops.node.dashboard.page.Sections;
import org.steelworks.ops.node.dashboard.page.Table;
import org.steelworks.ops.node.dashboard.page.Words;
import org.steelworks.ops.node.status.StatusBoard;

/** A bar for each worker that splits a step into computing, exchanging and waiting. */
public record StepTimeSection(Html html, Words words) {
    private record Part(String key, String cssClass, ToDoubleFunction<WorkerTime> seconds) {}

    private static final List<Part> PARTS = List.of(
            new Part("times.computing", "computing", WorkerTime::computing),
            new Part("times.exchanging", "exchanging", WorkerTime::exchanging),
            new Part("times.waiting", "idling", WorkerTime::waiting));

    public void render(List<WorkerTime> times) {
        new Sections(html, words).open("times", words.translate("times.title"));
        List<String> headings = new ArrayList<>(List.of(
                words.translate("col.worker"),
                "!" + words.translate("col.step"),
                "#" + words.translate("times.leaves")));
        PARTS.forEach(part -> headings.add("#" + words.translate(part.key())));
        Table table = new Table(html, words.translate("times.title"), headings, words.translate("times.none"));
        for (WorkerTime time : times) {
            List<String> cells = new ArrayList<>(List.of(
                    Sections.text(time.worker()) + (time.slow() ? " " + words.eventBadge("slow") : ""),
                    bar(time),
                    "#" + time.leaves()));
            PARTS.forEach(part ->
                    cells.add("#" + new Html().element("span", "■ ", "class", part.cssClass(), "aria-hidden", "true")
                            + Words.number(part.seconds().applyAsDouble(time), 3) + " s"));
            table.row("time " + time.worker(), cells.toArray(String[]::new));
        }
        table.end();
        if (times.size() == StatusBoard.RunTimed.MAX_TIMES) {
            html.element("p", words.translate("times.cut", times.size()), "class", "note");
        }
        html.close("section");
    }

    private static String bar(WorkerTime time) {
        double total = time.computing() + time.exchanging() + time.waiting();
        Html svg = new Html().open("svg", "class", "split", "aria-hidden", "true");
        double start = 0;
        for (Part part : PARTS) {
            double share = part.seconds().applyAsDouble(time) / total;
            svg.element(
                    "rect",
                    "",
                    "class",
                    part.cssClass(),
                    "fill",
                    "currentColor",
                    "x",
                    percent(start),
                    "width",
                    percent(share),
                    "height",
                    "100%");
            start += share;
        }
        return svg.close("svg").toString();
    }

    private static String percent(double share) {
        return String.format(Locale.ROOT, "%.1f%%", 100 * share);
    }
}

package org.steelworks.ops.node.dashboard.job;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.steelworks.core.html.Html;
import org.steelworks.eval.episode.EpisodeJson;
import org.steelworks.ops.node.dashboard.evaluation.ComparisonSections;
import org.steelworks.ops.node.dashboard.page.Sections;
import org.steelworks.ops.node.dashboard.page.Table;
import org.steelworks.ops.node.dashboard.page.Words;
import org.steelworks.ops.run.report.Comparison;
import org.steelworks.ops.run.report.RunReport;

/** Shows a run's report: the scores before and after training, and the first held-out answers. */
public final class ReportSection {
    private static final int MAX_EXAMPLES = 5;
    private static final String BEFORE = "_before";
    private static final List<String> MODELS = List.of("before", "after", "teacher");

    /** @param withExamples whether the reader may see the run's data, which the examples and a failure quote */
    public record Shown(RunReport report, boolean withExamples) {}

    private final Html html;
    private final Words words;
    private final ComparisonSections texts;

    ReportSection(Html html, Words words) {
        this.html = html;
        this.words = words;
        this.texts = new ComparisonSections(html, words);
    }

    void render(Shown shown) {
        new Sections(html, words).open("report", words.translate("report.title"));
        Comparison comparison = shown.report().comparison();
        if (comparison == null) {
            html.open("div", "class", "panel").element("p", words.translate("report.failed"), "class", "note");
            if (shown.withExamples()) {
                texts.text(
                        "report-failure", Objects.requireNonNull(shown.report().failure()));
            }
            html.close("div").close("section");
            return;
        }
        html.element(
                "p",
                words.translate("report.step", Words.count(comparison.step()), Words.count(comparison.steps())),
                "class",
                "note");
        if (comparison.worse()) {
            html.open("p").element("strong", words.translate("report.worse")).close("p");
        }
        renderScores(comparison.measured());
        JsonNode examples = examples(comparison.measured());
        if (!shown.withExamples()) {
            html.element("p", words.translate("answers.forbidden"), "class", "note");
        } else if (!examples.isEmpty()) {
            renderExamples(examples);
        }
        html.close("section");
    }

    private static JsonNode examples(JsonNode measured) {
        return measured.path(measured.has("episodes") ? "episodes" : "answers");
    }

    private void renderScores(JsonNode measured) {
        List<String> scores = measured.properties().stream()
                .filter(field ->
                        field.getKey().endsWith(BEFORE) && field.getValue().isNumber())
                .map(field -> field.getKey().substring(0, field.getKey().length() - BEFORE.length()))
                .toList();
        List<String> models = MODELS.stream()
                .filter(model -> scores.stream().anyMatch(score -> measured.has(score + "_" + model)))
                .toList();
        List<String> headings = new ArrayList<>(List.of(words.translate("col.metric")));
        models.forEach(model -> headings.add("#" + words.translate("report." + model)));
        Table table = new Table(html, words.translate("report.title"), headings, words.translate("report.none"));
        for (String score : scores) {
            List<String> cells = new ArrayList<>(List.of(words.name("report.score", score)));
            models.forEach(model -> cells.add("#"
                    + format(
                            measured.path(score + "_" + model),
                            examples(measured).size())));
            table.row(score, cells.toArray(String[]::new));
        }
        table.end();
    }

    /** A whole number counts examples. */
    private static String format(JsonNode value, int examples) {
        if (value.isIntegralNumber()) {
            return Words.count(value.asLong()) + " / " + Words.count(examples);
        }
        return value.isNumber() ? Words.number(value.asDouble(), 3) : "–";
    }

    private void renderExamples(JsonNode examples) {
        int count = Math.min(MAX_EXAMPLES, examples.size());
        html.element(
                "p",
                words.translate("report.examples", Words.count(count), Words.count(examples.size())),
                "class",
                "note");
        html.open("ol", "class", "questions");
        for (int i = 0; i < count; i++) {
            renderExample(examples.get(i), "report-" + i + "-");
        }
        html.close("ol");
    }

    private void renderExample(JsonNode example, String id) {
        boolean isEpisode = example.path("before").isObject();
        html.open("li", "class", "panel");
        texts.text(
                id + "prompt",
                isEpisode
                        ? EpisodeJson.prompt(example.path("before"))
                        : example.path("prompt").asText());
        if (!example.path("expected").asText().isEmpty()) {
            html.open("div", "class", "reference")
                    .element("span", words.translate("answers.reference"), "class", "note");
            texts.text(id + "expected", example.path("expected").asText());
            html.close("div");
        }
        html.open("dl", "class", "answers");
        for (String model : MODELS) {
            if (example.has(model)) {
                html.open("div")
                        .element("dt", words.translate("report." + model))
                        .open("dd");
                JsonNode answer = example.path(model);
                texts.text(id + model, isEpisode ? String.join("\n", EpisodeJson.transcript(answer)) : answer.asText());
                html.close("dd").close("div");
            }
        }
        html.close("dl").close("li");
    }
}

package org.steelworks.ops.node.dashboard.job;

import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.steelworks.core.html.Html;
import org.steelworks.core.id.JobId;
import org.steelworks.core.reward.RewardFunction.Verdict;
import org.steelworks.core.reward.Transcript;
import org.steelworks.ops.node.dashboard.evaluation.ComparisonSections;
import org.steelworks.ops.node.dashboard.page.Words;
import org.steelworks.ops.run.files.Completions;

/** Shows the completions or episodes of one step of a GRPO run, with a filter for step and verdict. */
public final class CompletionsSection {
    /** The maximum number of completions on the page. */
    public static final int MAX_COMPLETIONS = 40;

    /**
     * The selected filter.
     *
     * @param step the step, or 0 for the latest
     * @param verdict the verdict, or empty for all
     */
    public record Options(long step, String verdict) {
        private static final String STEP = "answers_of";
        private static final String VERDICT = "verdict";

        /** Parses the query parameters, ignoring invalid values. */
        public static Options of(Map<String, String> query) {
            String step = query.getOrDefault(STEP, "");
            String verdict = query.getOrDefault(VERDICT, "");
            return new Options(
                    step.matches("[1-9]\\d{0,17}") ? Long.parseLong(step) : 0,
                    Stream.of(Verdict.values())
                                    .anyMatch(candidate -> candidate.key().equals(verdict))
                            ? verdict
                            : "");
        }
    }

    private final Html html;
    private final Words words;
    private final ComparisonSections textRenderer;

    CompletionsSection(Html html, Words words) {
        this.html = html;
        this.words = words;
        this.textRenderer = new ComparisonSections(html, words);
    }

    /** Renders nothing if the run has no completions, and a note if they are null because the caller may not read them. */
    void of(JobId job, Options options, Completions completions) {
        if (completions == null) {
            html.open("section", "id", "answers", "data-section", "");
            html.element("p", words.translate("answers.forbidden"), "class", "panel nothing")
                    .close("section");
            return;
        }
        if (completions.step() == 0) {
            return;
        }
        renderFilter(job, options, completions);
        html.open("section", "id", "answers", "data-section", "");
        html.element("h2", words.translate("answers.title", Words.count(completions.step())));
        if (completions.shown().isEmpty()) {
            html.element("p", words.translate("answers.none"), "class", "nothing");
        }
        html.open("ol", "class", "questions");
        List<Completions.Completion> shown = completions.shown();
        for (int i = 0; i < shown.size(); ) {
            int end = i;
            while (end < shown.size() && shown.get(end).sample() == shown.get(i).sample()) {
                end++;
            }
            renderPromptGroup(shown.subList(i, end), "a" + i);
            i = end;
        }
        html.close("ol").close("section");
    }

    private void renderPromptGroup(List<Completions.Completion> completions, String id) {
        Completions.Completion first = completions.get(0);
        html.open("li", "class", "panel");
        textRenderer.text(id + "-prompt", first.prompt());
        if (!first.reference().isEmpty()) {
            html.open("div", "class", "reference")
                    .element("span", words.translate("answers.reference"), "class", "note");
            textRenderer.text(id + "-reference", first.reference());
            html.close("div");
        }
        html.open("dl", "class", "answers");
        for (int i = 0; i < completions.size(); i++) {
            Completions.Completion completion = completions.get(i);
            html.open("div");
            renderScore(completion);
            html.open("dd");
            if (completion.transcript().messages().isEmpty()) {
                textRenderer.text(id + "-" + i, completion.text());
            } else {
                renderTranscript(completion.transcript(), id + "-" + i);
            }
            html.close("dd").close("div");
        }
        html.close("dl").close("li");
    }

    private void renderScore(Completions.Completion completion) {
        html.open("dt").raw(words.verdictBadge(completion.verdict()));
        if (completion.cutOff() && !completion.verdict().equals(Verdict.CUT_OFF.key())) {
            html.raw(words.verdictBadge(Verdict.CUT_OFF.key()));
        }
        String rewardText = words.translate(
                "answers.worth",
                Words.number(completion.reward(), 2),
                Words.number(completion.advantage(), 2),
                Words.count(completion.tokens()));
        html.element("span", " " + rewardText, "class", "note");
        completion.rewards().forEach((name, value) -> html.element("code", name + " " + Words.number(value, 2)));
        html.close("dt");
    }

    private void renderTranscript(Transcript transcript, String id) {
        List<Transcript.Message> messages = transcript.messages();
        html.open("ol", "class", "turns");
        for (int i = 0; i < messages.size(); i++) {
            if (i == messages.size() - 1 && transcript.omitted() > 0) {
                html.element(
                        "li", words.translate("answers.omitted", Words.count(transcript.omitted())), "class", "note");
            }
            Transcript.Message message = messages.get(i);
            html.open("li", "class", message.isFromModel() ? "own" : null);
            html.open("div", "class", "speaker")
                    .open("span")
                    .raw(words.name("turn", message.role()))
                    .close("span");
            if (!message.tool().isEmpty()) {
                html.element("code", message.tool());
            }
            html.close("div");
            textRenderer.text(id + "-" + i, message.text());
            html.close("li");
        }
        html.close("ol");
    }

    /** The form is outside any section, so that live updates do not reset the selection. */
    private void renderFilter(JobId job, Options options, Completions completions) {
        html.open("form", "class", "filter", "action", "/ui/runs/" + job + "#answers", "method", "get");
        html.open("label").text(words.translate("answers.step") + " ");
        html.open(
                "input",
                "type",
                "number",
                "min",
                "1",
                "name",
                Options.STEP,
                "value",
                options.step() == 0 ? "" : Long.toString(options.step()),
                "placeholder",
                words.translate("answers.newest"));
        html.close("label").open("label").text(words.translate("answers.show") + " ");
        html.open("select", "name", Options.VERDICT);
        html.element("option", words.translate("filter.all"), "value", "");
        for (Verdict verdict : Verdict.values()) {
            int count = completions.counts().getOrDefault(verdict.key(), 0);
            html.element(
                    "option",
                    words.translate("verdict." + verdict.key()) + " (" + count + ")",
                    "value",
                    verdict.key(),
                    "selected",
                    verdict.key().equals(options.verdict()) ? "" : null);
        }
        html.close("select").close("label");
        html.element("button", words.translate("filter.go"), "type", "submit").close("form");
    }
}

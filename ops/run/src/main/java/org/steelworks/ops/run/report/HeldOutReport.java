package org.steelworks.ops.run.report;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.eval.episode.EpisodeJson;

/** Compares the starting model with the fine-tuned one on the held-out data. */
interface HeldOutReport {
    List<String> lines();

    /** The fields for {@code summary.json}. */
    ObjectNode json();

    boolean isWorse();

    /** Whether the answers are one of a fixed set of classes. */
    boolean hasClasses();

    /** The report on single answers. */
    record OfAnswers(RunSpec.Training run, BeforeAndAfter result, TaskReport task) implements HeldOutReport {
        static OfAnswers of(RunSpec.Training run, BeforeAndAfter result) throws IOException {
            return new OfAnswers(
                    run,
                    result,
                    TaskReport.of(run, result.questions(), result.before(), result.after(), result.teacher()));
        }

        @Override
        public List<String> lines() {
            List<String> lines = new ArrayList<>(result.lines());
            lines.addAll(task.lines());
            lines.add("");
            if (run.traits().hasTeacher()) {
                result.teacherVerdict().ifPresent(lines::add);
                if (run.kind().isFineTuning()) {
                    result.endWarning().ifPresent(lines::add);
                }
            }
            return lines;
        }

        @Override
        public ObjectNode json() {
            return task.json().deepCopy().setAll(result.json());
        }

        @Override
        public boolean isWorse() {
            return result.isWorse();
        }

        @Override
        public boolean hasClasses() {
            return !result.after().classes().isEmpty();
        }
    }

    /** The report on episodes against an environment. */
    record OfEpisodes(HeldOutEpisodes before, HeldOutEpisodes after) implements HeldOutReport {
        private static final int SHOWN_MESSAGES = 12;
        private static final List<String> MEANS = List.of(
                EpisodeJson.REWARD,
                EpisodeJson.TURNS,
                EpisodeJson.TOOL_CALLS,
                EpisodeJson.TOOL_ERRORS,
                EpisodeJson.CUT_OFF);

        @Override
        public List<String> lines() {
            List<String> lines = new ArrayList<>();
            for (int i = 0;
                    i < Math.min(HeldOutAnswers.DISPLAY_COUNT, before.episodes().size());
                    i++) {
                JsonNode first = before.episodes().get(i).episode();
                lines.add("Prompt:     " + BeforeAndAfter.truncateForDisplay(EpisodeJson.prompt(first)));
                addEpisode("  before:   ", first, lines);
                addEpisode("  after:    ", after.episodes().get(i).episode(), lines);
                lines.add("");
            }
            lines.add(BeforeAndAfter.row("Held-out data", "before", "after", Optional.empty()));
            lines.add(row(
                    "  successes",
                    answers -> answers.successes().correct() + " of "
                            + answers.episodes().size()));
            MEANS.forEach(field -> lines.add(
                    row("  " + field.replace('_', ' '), answers -> BeforeAndAfter.decimal(answers.mean(field)))));
            lines.add("");
            if (before.episodes().size() < before.available()) {
                lines.add("The time allowed " + before.episodes().size() + " of " + before.available()
                        + " held-out episodes. steel eval --environment plays all of them.");
            }
            return lines;
        }

        private String row(String name, Function<HeldOutEpisodes, String> value) {
            return BeforeAndAfter.row(name, value.apply(before), value.apply(after), Optional.empty());
        }

        private static void addEpisode(String label, JsonNode episode, List<String> lines) {
            List<String> messages = EpisodeJson.transcript(episode);
            String indent = " ".repeat(label.length());
            lines.add(label + "reward "
                    + BeforeAndAfter.decimal(episode.path(EpisodeJson.REWARD).asDouble())
                    + (episode.path(EpisodeJson.CUT_OFF).asBoolean() ? ", cut off" : ""));
            messages.stream()
                    .limit(SHOWN_MESSAGES)
                    .forEach(message -> lines.add(indent + BeforeAndAfter.truncateForDisplay(message)));
            if (messages.size() > SHOWN_MESSAGES) {
                lines.add(indent + "… and " + (messages.size() - SHOWN_MESSAGES) + " more");
            }
        }

        @Override
        public ObjectNode json() {
            ObjectNode summary = JsonNodeFactory.instance.objectNode();
            summary.put("successes_before", before.successes().correct())
                    .put("successes_after", after.successes().correct());
            MEANS.forEach(field ->
                    summary.put(field + "_before", before.mean(field)).put(field + "_after", after.mean(field)));
            ArrayNode episodes = summary.put("worse", isWorse()).putArray("episodes");
            for (int i = 0; i < before.episodes().size(); i++) {
                ObjectNode pair = episodes.addObject();
                pair.set("before", before.episodes().get(i).episode());
                pair.set("after", after.episodes().get(i).episode());
            }
            return summary;
        }

        @Override
        public boolean isWorse() {
            return after.mean(EpisodeJson.REWARD) < before.mean(EpisodeJson.REWARD);
        }

        @Override
        public boolean hasClasses() {
            return false;
        }
    }
}

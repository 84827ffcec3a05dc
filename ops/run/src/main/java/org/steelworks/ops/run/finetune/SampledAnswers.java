package org.steelworks.ops.run.finetune;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.steelworks.checkpoint.store.AtomicPublish;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.reward.RewardFunction;
import org.steelworks.eval.episode.EpisodeJson;
import org.steelworks.eval.task.answer.FinalAnswer;
import org.steelworks.text.chat.ChatMessage;
import org.steelworks.text.chat.ParsedConversation;
import org.steelworks.text.chat.ReasoningTags;
import org.steelworks.text.chat.ToolCall;

/** The files of rejection sampling: all answers with one line per prompt, and the correct ones as SFT examples. */
public final class SampledAnswers {
    public static final String ALL = "answers.jsonl";
    public static final String CORRECT = "right.jsonl";

    /** The lines of earlier releases lack this field. */
    private static final String MESSAGES = "messages";

    private static final String TOOLS = "tools";
    private static final String CUT_OFF = "cut_off";
    private static final String STARTS_IN_REASONING = "starts_in_reasoning";

    /** The tags of the block that the prompt has opened. Absent for {@link ReasoningTags#ANGLE}. */
    private static final String REASONING_TAGS = "reasoning_tags";

    /**
     * @param examples the number of distinct correct answers that were not cut off
     * @param cutOff the number of answers that reached the token limit
     * @param correctCutOff how many of those are correct
     */
    public record Counts(long answers, long examples, long cutOff, long correctCutOff) {}

    private SampledAnswers() {}

    /** Whether a folder has answers of a release that ignored system, history and tools columns. */
    public static boolean isOfEarlierRelease(Path out) throws IOException {
        if (!Files.isRegularFile(out.resolve(ALL))) {
            return false;
        }
        try (BufferedReader lines = new BufferedReader(
                new InputStreamReader(Files.newInputStream(out.resolve(ALL)), StandardCharsets.UTF_8))) {
            String first = lines.readLine();
            return first != null && JSON.readTree(first).findValue(MESSAGES) == null;
        } catch (JsonProcessingException tornLine) {
            return false;
        }
    }

    static ObjectNode line(
            long rowIndex,
            SamplePrompts.Row row,
            boolean startsInReasoning,
            ReasoningTags tags,
            List<RewardFunction.Answer> completions,
            List<RewardFunction.ScoredAnswer> scored) {
        RewardRow inputs = RewardRow.of(row.rewardInputs());
        ObjectNode line = JSON.createObjectNode()
                .put("row", rowIndex)
                .put("prompt", inputs.prompt().orElseThrow());
        ArrayNode answers = line.putArray("answers");
        scored.forEach(result -> answers.addObject()
                .put("completion", result.text())
                .put("verdict", result.verdict().key())
                .put("reward", result.reward()));
        if (inputs.hasCurrentScoring()) {
            for (int i = 0; i < completions.size(); i++) {
                ((ObjectNode) answers.get(i)).put(CUT_OFF, !completions.get(i).hasStopToken());
            }
            putConversation(row.conversation(), line);
            if (startsInReasoning) {
                line.put(STARTS_IN_REASONING, true);
                if (tags != ReasoningTags.ANGLE) {
                    line.put(REASONING_TAGS, tags.name());
                }
            }
        }
        return line;
    }

    private static void putConversation(ParsedConversation conversation, ObjectNode line) {
        ArrayNode messages = line.putArray(MESSAGES);
        for (ChatMessage message : conversation.messages()) {
            ObjectNode json = addMessage(messages, message.role(), message.content());
            for (ToolCall call : message.calls()) {
                ObjectNode entry = json.withArray("tool_calls").addObject();
                putUnlessEmpty(entry, "id", call.id());
                entry.put("type", "function")
                        .putObject("function")
                        .put("name", call.name())
                        .set("arguments", call.arguments());
            }
            putUnlessEmpty(json, "reasoning_content", message.reasoning());
            putUnlessEmpty(json, "tool_call_id", message.callId());
            putUnlessEmpty(json, "name", message.name());
        }
        if (conversation.tools() != null) {
            line.set(TOOLS, conversation.tools());
        }
    }

    private static ObjectNode addMessage(ArrayNode messages, String role, String content) {
        return messages.addObject().put("role", role).put("content", content);
    }

    private static void putUnlessEmpty(ObjectNode json, String name, String text) {
        if (!text.isEmpty()) {
            json.put(name, text);
        }
    }

    /** Whether one of a line's answers is correct. It may have been cut off all the same. */
    public static boolean isCorrect(JsonNode answer) {
        return answer.path("verdict").asText().equals(RewardFunction.Verdict.RIGHT.key());
    }

    /** Writes {@link #CORRECT}. It omits a prompt's duplicates, and answers that would teach a model to stop early. */
    public static Counts writeCorrect(Path out) throws IOException {
        StringBuilder kept = new StringBuilder();
        // Different rows may lead to the same episode.
        Set<String> seenEpisodes = new HashSet<>();
        long answers = 0;
        long examples = 0;
        long cutOff = 0;
        long correctCutOff = 0;
        for (String text : Files.readAllLines(out.resolve(ALL))) {
            JsonNode line = JSON.readTree(text);
            Set<String> seen = new HashSet<>();
            for (JsonNode answer : line.path("answers")) {
                answers++;
                String completion = answer.path("completion").asText();
                if (answer.path(CUT_OFF).asBoolean()) {
                    cutOff++;
                    correctCutOff += isCorrect(answer) ? 1 : 0;
                } else if (isCorrect(answer) && answer.has(MESSAGES)) {
                    String episode = EpisodeJson.toExample(answer).toString();
                    if (seenEpisodes.add(episode)) {
                        kept.append(episode).append('\n');
                        examples++;
                    }
                } else if (isCorrect(answer) && seen.add(completion)) {
                    kept.append(example(line, completion)).append('\n');
                    examples++;
                }
            }
        }
        new AtomicPublish(new DirectoryStore(out))
                .file("", CORRECT, kept.toString().getBytes(StandardCharsets.UTF_8));
        return new Counts(answers, examples, cutOff, correctCutOff);
    }

    private static ObjectNode example(JsonNode line, String completion) {
        ObjectNode example = JSON.createObjectNode();
        ArrayNode messages = example.putArray(MESSAGES);
        if (line.has(MESSAGES)) {
            line.get(MESSAGES).forEach(messages::add);
        } else {
            addMessage(messages, "user", line.path("prompt").asText());
        }
        ReasoningTags tags = ReasoningTags.valueOf(line.path(REASONING_TAGS).asText(ReasoningTags.ANGLE.name()));
        addMessage(
                messages,
                "assistant",
                FinalAnswer.withOpeningTag(
                        completion, line.path(STARTS_IN_REASONING).asBoolean(), tags));
        return line.has(TOOLS) ? example.set(TOOLS, line.get(TOOLS)) : example;
    }
}

package org.steelworks.eval.run;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.steelworks.core.digest.Sha256;
import org.steelworks.eval.inference.ChatPrompt;
import org.steelworks.eval.inference.GenerationQueue;
import org.steelworks.eval.inference.LanguageModel;
import org.steelworks.eval.score.SampleMean;
import org.steelworks.eval.score.TaskScore;
import org.steelworks.eval.source.CustomExamples;
import org.steelworks.eval.source.InvalidTaskData;
import org.steelworks.eval.task.EvalTask;
import org.steelworks.eval.task.answer.FinalAnswer;
import org.steelworks.eval.task.reward.ExactMatch;
import org.steelworks.eval.task.reward.ExampleReward;
import org.steelworks.text.chat.ChatMessage;

/**
 * Evaluates user-supplied examples. The model generates the final assistant turn of each, and a reward function scores
 * it.
 */
final class ExamplesRun implements TaskRun {
    private static final String ACCURACY = "acc";
    private static final String REWARD = "reward";

    /** The maximum answer length for rewards other than exact match. */
    private static final int MAX_ANSWER_TOKENS = 2048;

    /** For exact match, an answer is limited to twice the reference's tokens plus this margin. */
    private static final int MARGIN_TOKENS = 32;

    private final CustomExamples data;
    private final LanguageModel model;
    private final ExampleReward reward;
    private final List<ChatAnswers.Prompt> prompts = new ArrayList<>();

    /** @throws IOException if, for example, a prompt is invalid or too long for the model */
    ExamplesRun(CustomExamples data, LanguageModel model, ExampleReward reward, PromptMappers mappers)
            throws IOException {
        this.data = data;
        this.model = model;
        this.reward = reward;
        ChatPrompt chat = model.chat();
        for (CustomExamples.Question question : data.questions()) {
            List<ChatMessage> messages = question.messages().stream()
                    .map(message -> message.withContent(mappers.map(message.content())))
                    .toList();
            ChatAnswers.Prompt prompt;
            try {
                prompt = ChatAnswers.Prompt.of(chat, messages, 0);
            } catch (IllegalArgumentException e) {
                throw new InvalidTaskData(question.location() + ": " + e.getMessage() + "; fix or remove the row", e);
            }
            if (prompt.ids().length >= model.spec().maxPositions()) {
                throw new InvalidTaskData(question.location() + ": its prompt has " + prompt.ids().length
                        + " tokens, which leaves no room for an answer in the "
                        + model.spec().maxPositions()
                        + " that the model " + model.name() + " accepts; shorten or remove the row");
            }
            prompts.add(prompt);
        }
    }

    @Override
    public String name() {
        return EvalTask.EXAMPLES.key();
    }

    @Override
    public long samples() {
        return prompts.size();
    }

    /** The hash covers the row and the reward, because a journaled sample includes its verdict. */
    @Override
    public String promptHash(long sample) {
        CustomExamples.Question question = data.questions().get((int) sample);
        return Sha256.of(reward.name()
                + question.row()
                + Arrays.toString(prompts.get((int) sample).ids()));
    }

    @Override
    public void start(long sample, GenerationQueue queue, BooleanSupplier cancelled, SampleSink sink)
            throws IOException {
        CustomExamples.Question question = data.questions().get((int) sample);
        JsonNode reference = question.row().path("answer");
        String target = reference.isContainerNode() ? reference.toString() : reference.asText("");
        ObjectNode doc = JsonNodeFactory.instance.objectNode();
        doc.put("question", question.messages().stream().map(ChatMessage::text).collect(Collectors.joining("\n\n")));
        ObjectNode line = SampleLine.of(sample, doc.put("answer", target), target, promptHash(sample));
        String expected = reference.isContainerNode() ? target : FinalAnswer.of(target);
        int maxTokens = isExactMatch()
                ? 2 * model.tokenizer().encodeLiterally(expected).length + MARGIN_TOKENS
                : MAX_ANSWER_TOKENS;
        new ChatAnswers(model, maxTokens)
                .enqueue(
                        prompts.get((int) sample),
                        line,
                        queue,
                        completedLine -> sink.accept(grade(question, completedLine)));
    }

    private ObjectNode grade(CustomExamples.Question question, ObjectNode line) throws IOException {
        String answer = ChatAnswers.answer(line);
        double value = reward.score(question.row(), isExactMatch() ? answer : ChatAnswers.response(line));
        ChatAnswers.putVerdict(line, answer.strip(), "", !answer.isBlank(), value > 0);
        return line.put(REWARD, value);
    }

    private boolean isExactMatch() {
        return reward instanceof ExactMatch;
    }

    @Override
    public TaskScore score(List<ObjectNode> lines) {
        Map<String, Double> metrics = new LinkedHashMap<>();
        Map<String, Boolean> higherIsBetter = new LinkedHashMap<>();
        for (String metric : isExactMatch() ? List.of(ACCURACY) : List.of(ACCURACY, REWARD)) {
            SampleMean mean = SampleLine.mean(lines, metric);
            metrics.put(metric, mean.mean());
            metrics.put(metric + "_stderr", mean.standardError());
            higherIsBetter.put(metric, true);
        }
        metrics.put(
                ChatAnswers.CUT_OFF, SampleLine.mean(lines, ChatAnswers.CUT_OFF).mean());
        higherIsBetter.put(ChatAnswers.CUT_OFF, false);
        return new TaskScore(name(), name(), metrics, higherIsBetter, lines.size(), data.available(), 0);
    }

    @Override
    public ObjectNode settings() {
        ObjectNode settings = JsonNodeFactory.instance.objectNode();
        settings.put("task", name()).put("output_type", "generate_until").put("num_fewshot", 0);
        return settings.put(REWARD, reward.name())
                .set("first_prompt_ids", prompts.get(0).promptIds());
    }
}

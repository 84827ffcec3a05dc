package org.steelworks.eval.run;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.steelworks.eval.inference.AnswerBudget;
import org.steelworks.eval.inference.ChatPrompt;
import org.steelworks.eval.inference.GenerationQueue;
import org.steelworks.eval.inference.LanguageModel;
import org.steelworks.eval.inference.TextGenerator;
import org.steelworks.eval.score.SampleMean;
import org.steelworks.eval.score.TaskScore;
import org.steelworks.eval.task.MinTruncation;
import org.steelworks.eval.task.answer.FinalAnswer;
import org.steelworks.gpu.generate.Sampling;
import org.steelworks.text.chat.ChatMessage;
import org.steelworks.text.chat.ChatRequest;
import org.steelworks.text.chat.ReasoningTags;
import org.steelworks.text.tokens.Tokenizer;

/**
 * Generates free-form answers to chat prompts with greedy decoding. Records each answer in the sample's JSON line for
 * the samples file.
 */
final class ChatAnswers {
    private static final String ACCURACY = "acc";
    private static final String NO_ANSWER = "no_answer";
    static final String CUT_OFF = "cut_off";
    private static final String STARTS_IN_REASONING = "starts_in_reasoning";

    /** Absent for {@link ReasoningTags#ANGLE}. */
    private static final String REASONING_TAGS = "reasoning_tags";

    private static final ChatMessage SYSTEM = new ChatMessage("system", "You are a helpful assistant.");
    /**
     * Long prompts are truncated to reserve {@code min(maxAnswerTokens, context length / ANSWER_SPACE_DIVISOR)} tokens
     * for the answer.
     */
    private static final int ANSWER_SPACE_DIVISOR = 4;

    /**
     * A tokenized chat prompt.
     *
     * @param text the user message
     * @param truncated the number of characters removed from the start of the question to fit the context length
     * @param endsInReasoningBlock whether the prompt ends inside a reasoning block
     */
    record Prompt(String text, int truncated, int[] ids, boolean endsInReasoningBlock) {
        static Prompt of(ChatPrompt chat, ChatRequest request, int truncated) {
            return new Prompt(
                    request.messages().get(request.messages().size() - 1).text(),
                    truncated,
                    chat.ids(request),
                    chat.opensReasoning(request));
        }

        /** The exact prompt tokens, for the task's settings. */
        ArrayNode promptIds() {
            return SampleLine.ids(ids);
        }
    }

    private final LanguageModel model;
    private final TextGenerator generator;
    private final int maxAnswerTokens;

    /** @param maxAnswerTokens the maximum number of answer tokens, excluding reasoning */
    ChatAnswers(LanguageModel model, int maxAnswerTokens) {
        this.model = model;
        this.generator = new TextGenerator(model);
        this.maxAnswerTokens = maxAnswerTokens;
    }

    /**
     * Builds and tokenizes a question's prompt.
     *
     * @param questionText the question text, which is truncated at the start if it is too long
     * @param toUserMessage converts the question text to the user message
     */
    Prompt question(String questionText, UnaryOperator<String> toUserMessage) throws IOException {
        int maxPositions = model.spec().maxPositions();
        int maxPromptTokens = maxPositions - Math.min(maxAnswerTokens, maxPositions / ANSWER_SPACE_DIVISOR);
        Prompt untruncated = question(questionText, 0, toUserMessage);
        if (untruncated.ids.length <= maxPromptTokens) {
            return untruncated;
        }
        int characters = questionText.codePointCount(0, questionText.length());
        Prompt truncated = question(
                questionText,
                MinTruncation.of(
                        characters,
                        removed -> question(questionText, removed, toUserMessage).ids.length <= maxPromptTokens),
                toUserMessage);
        if (truncated.ids.length > maxPositions - 1) {
            throw new IOException("the model " + model.name() + " accepts " + maxPositions
                    + " tokens because of its " + model.spec().maxPositionsKey()
                    + ", but the prompt without the question already has "
                    + truncated.ids.length + ": use a model with a longer context");
        }
        return truncated;
    }

    private Prompt question(String questionText, int truncated, UnaryOperator<String> toUserMessage)
            throws IOException {
        String text = toUserMessage.apply(questionText.substring(questionText.offsetByCodePoints(0, truncated)));
        return Prompt.of(model.chat(), new ChatRequest(conversation(model, text)), truncated);
    }

    /**
     * Builds the conversation. A model fine-tuned with Steelworks gets its training system message, and any other gets
     * Steel-LLM's.
     */
    static List<ChatMessage> conversation(LanguageModel model, String question) {
        ChatMessage user = new ChatMessage("user", question);
        return model.conventions().isFineTuned() ? List.of(user) : List.of(SYSTEM, user);
    }

    /**
     * Queues a prompt for generation. When it completes, the response and generation settings are added to
     * {@code line}, which is passed to {@code sink}.
     */
    void enqueue(Prompt question, ObjectNode line, GenerationQueue queue, SampleSink sink) throws IOException {
        // The KV cache may be preallocated, so the token budget includes reasoning only once the model is known to
        // reason.
        generate(question, question.endsInReasoningBlock, line, queue, sink);
    }

    private void generate(
            Prompt question, boolean allowReasoning, ObjectNode line, GenerationQueue queue, SampleSink sink)
            throws IOException {
        Tokenizer tokenizer = model.tokenizer();
        int reasoningTokens = allowReasoning ? AnswerBudget.MAX_REASONING_TOKENS : 0;
        Supplier<AnswerBudget> budgetFactory =
                () -> new AnswerBudget(tokenizer, question.endsInReasoningBlock, reasoningTokens, maxAnswerTokens);
        AnswerBudget budget = budgetFactory.get();
        TextGenerator.Settings settings =
                new TextGenerator.Settings(budget.maxTotalTokens(), Sampling.GREEDY, generator.chatStopIds());
        queue.add(question.ids, settings, budgetFactory::get, completion -> {
            completion.tokens().forEach(budget::onToken);
            if (budget.hasReasoning() && !allowReasoning) {
                generate(question, true, line, queue, sink);
            } else {
                int[] ids = completion.ids();
                boolean ended = ids.length > 0 && settings.stopIds().contains(ids[ids.length - 1]);
                putResponse(question, settings.maxNewTokens(), generator.text(ids, settings.stopIds()), ended, line);
                if (question.endsInReasoningBlock) {
                    line.put(STARTS_IN_REASONING, true);
                }
                if (tokenizer.reasoningTags() != ReasoningTags.ANGLE) {
                    line.put(REASONING_TAGS, tokenizer.reasoningTags().name());
                }
                sink.accept(line);
            }
        });
    }

    /** @param ended false if a token limit cut off the response */
    static void putResponse(Prompt question, int maxTokens, String response, boolean ended, ObjectNode line) {
        ObjectNode arguments = line.putObject("arguments").putObject("gen_args_0");
        arguments.put("arg_0", question.text);
        arguments.putObject("arg_1").put("max_gen_toks", maxTokens).put("do_sample", false);
        line.putArray("resps").addArray().add(response);
        line.put("question_cut", question.truncated);
        line.put(CUT_OFF, ended ? 0.0 : 1.0);
    }

    /**
     * Adds the extracted answer and its correctness to a sample line.
     *
     * @param rule the rule that extracted the answer
     * @param found whether an answer was extracted
     */
    static void putVerdict(ObjectNode line, String answer, String rule, boolean found, boolean correct) {
        line.putArray("filtered_resps").add(answer);
        line.put("filter", "none");
        line.putArray("metrics").add(ACCURACY);
        line.put("prediction", answer).put("rule", rule);
        line.put(NO_ANSWER, found ? 0.0 : 1.0);
        line.put(ACCURACY, correct ? 1.0 : 0.0);
    }

    /** Removes the accuracy from a line whose question has no public reference answer. */
    static void removeVerdict(ObjectNode line) {
        line.remove(ACCURACY);
        line.putArray("metrics");
    }

    /**
     * Computes the fractions of responses that had no answer or hit the token limit. Adds the accuracy and its standard
     * error if reference answers exist.
     */
    private static Map<String, Double> metrics(List<ObjectNode> samples) {
        Map<String, Double> metrics = new LinkedHashMap<>();
        if (samples.get(0).has(ACCURACY)) {
            SampleMean accuracy = SampleLine.mean(samples, ACCURACY);
            metrics.put(ACCURACY, accuracy.mean());
            metrics.put(ACCURACY + "_stderr", accuracy.standardError());
        }
        metrics.put(NO_ANSWER, SampleLine.mean(samples, NO_ANSWER).mean());
        metrics.put(CUT_OFF, SampleLine.mean(samples, CUT_OFF).mean());
        return metrics;
    }

    /** Returns the generated text from a line filled in by {@link #enqueue}. */
    static String response(ObjectNode line) {
        return line.path("resps").path(0).path(0).asText();
    }

    /** The response without its reasoning. */
    static String answer(ObjectNode line) {
        ReasoningTags tags = ReasoningTags.valueOf(line.path(REASONING_TAGS).asText(ReasoningTags.ANGLE.name()));
        return FinalAnswer.of(
                FinalAnswer.withOpeningTag(
                        response(line), line.path(STARTS_IN_REASONING).asBoolean(), tags),
                tags);
    }

    static TaskScore score(String name, String alias, List<ObjectNode> lines, long available, int fewShot) {
        Map<String, Boolean> higherIsBetter = Map.of(ACCURACY, true, NO_ANSWER, false, CUT_OFF, false);
        return new TaskScore(name, alias, metrics(lines), higherIsBetter, lines.size(), available, fewShot);
    }

    /**
     * Builds the settings of a chat task for the results file.
     *
     * @param first the first question
     */
    static ObjectNode settings(String name, String split, int fewShot, Prompt first) {
        return JsonNodeFactory.instance
                .objectNode()
                .put("task", name)
                .put("output_type", "generate_until")
                .put("style", "original")
                .put("split", split)
                .put("num_fewshot", fewShot)
                .set("first_prompt_ids", first.promptIds());
    }
}

package org.steelworks.eval.run;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.steelworks.core.digest.Sha256;
import org.steelworks.data.finetune.example.DataLayout;
import org.steelworks.data.finetune.row.Example;
import org.steelworks.eval.classify.BagOfWords;
import org.steelworks.eval.classify.ClassConstraint;
import org.steelworks.eval.classify.ClassReport;
import org.steelworks.eval.classify.ClassTrie;
import org.steelworks.eval.inference.ChatPrompt;
import org.steelworks.eval.inference.GenerationQueue;
import org.steelworks.eval.inference.LanguageModel;
import org.steelworks.eval.inference.PairLikelihood;
import org.steelworks.eval.inference.TextGenerator;
import org.steelworks.eval.score.Accuracy;
import org.steelworks.eval.score.ChrF;
import org.steelworks.eval.score.SampleMean;
import org.steelworks.eval.score.TaskScore;
import org.steelworks.eval.source.CustomExamples;
import org.steelworks.eval.source.InvalidTaskData;
import org.steelworks.eval.source.ModelLabels;
import org.steelworks.eval.source.UnusableRows;
import org.steelworks.eval.task.EvalTask;
import org.steelworks.eval.task.reward.ExactMatch;
import org.steelworks.eval.task.reward.ExampleReward;
import org.steelworks.gpu.generate.Generator;
import org.steelworks.gpu.generate.Sampling;
import org.steelworks.text.chat.ChatMessage;
import org.steelworks.text.chat.ChatRequest;

/**
 * Evaluates user-supplied examples. The model generates the final assistant turn of each, and a reward function scores
 * it.
 */
final class ExamplesRun implements TaskRun {
    private static final String ACCURACY = "acc";
    private static final String REWARD = "reward";
    private static final String PREFERENCE_ACCURACY = "preference_acc";

    /** Part of a sample's hash, so that the journaled rewards of earlier releases are computed again. */
    private static final String REWARD_SCORING = " scoring 2";

    /** The maximum answer length for rewards other than exact match. */
    private static final int MAX_ANSWER_TOKENS = 2048;

    /** For exact match, an answer is limited to twice the reference's tokens plus this margin. */
    private static final int MARGIN_TOKENS = 32;

    private final CustomExamples data;
    private final LanguageModel model;
    private final ExampleReward reward;
    private final List<ChatAnswers.Prompt> prompts = new ArrayList<>();
    private final PromptMappers mappers;
    private final ChatPrompt chat;
    private final Optional<ClassConstraint> classes;
    private final Optional<BagOfWords> baseline;
    private final Optional<String> overlongWarning;

    /** @throws IOException if, for example, a prompt is invalid or too long for the model */
    ExamplesRun(
            CustomExamples data,
            LanguageModel model,
            ExampleReward reward,
            ExampleOptions options,
            PromptMappers mappers)
            throws IOException {
        ModelLabels labels =
                new ModelLabels(data.withoutReasoningIn(model.tokenizer().reasoningTags()), model.classes());
        this.data = labels.respelled();
        this.model = model;
        this.reward = reward;
        this.mappers = mappers;
        this.chat = model.chat();
        this.classes = options.classes() ? Optional.of(ClassConstraint.of(model)) : Optional.empty();
        UnusableRows overlong = new UnusableRows();
        for (CustomExamples.Question question : data.questions()) {
            ChatAnswers.Prompt prompt;
            try {
                prompt = ChatAnswers.Prompt.of(chat, request(question), 0);
            } catch (IllegalArgumentException e) {
                throw new InvalidTaskData(question.location() + ": " + e.getMessage() + "; fix or remove the row", e);
            }
            if (fillsContext(prompt)) {
                overlong.add(question.location() + ": its prompt has " + prompt.ids().length
                        + " tokens, which leaves no room for an answer in the "
                        + model.spec().maxPositions()
                        + " that the model " + model.name() + " accepts; shorten or remove the row");
            }
            prompts.add(prompt);
        }
        this.overlongWarning = overlong.check(prompts.size(), "are too long and get an empty answer");
        this.baseline = options.baseline() == null ? Optional.empty() : Optional.of(trainBaseline(options, labels));
    }

    private BagOfWords trainBaseline(ExampleOptions options, ModelLabels labels) throws IOException {
        if (!Files.exists(options.baseline())) {
            throw new NoSuchFileException(
                    options.baseline() + ": there is no such file or folder; give the training data with --baseline");
        }
        return BagOfWords.train(
                DataLayout.of(List.of(options.baseline()), labels.trainingColumns(options.columns()), false)
                        .spec(),
                model.classes());
    }

    private List<ChatMessage> messages(CustomExamples.Question question) {
        return question.messages().stream()
                .map(message -> message.withContent(mappers.map(message.content())))
                .toList();
    }

    private ChatRequest request(CustomExamples.Question question) {
        return chat.request(question.conversation().withMessages(messages(question)));
    }

    private boolean fillsContext(ChatAnswers.Prompt prompt) {
        return prompt.ids().length >= model.spec().maxPositions();
    }

    @Override
    public String name() {
        return EvalTask.EXAMPLES.key();
    }

    @Override
    public long samples() {
        return prompts.size();
    }

    /** The hash covers the row and how it is scored, because a journaled sample includes its verdict. */
    @Override
    public String promptHash(long sample) {
        CustomExamples.Question question = data.questions().get((int) sample);
        return Sha256.of(reward.identity()
                + (isExactMatch() ? "" : REWARD_SCORING)
                + (classes.isPresent() ? model.classes() : "")
                + question.row()
                + (question.accepted().texts().size() > 1 ? question.accepted().texts() : "")
                + Arrays.toString(prompts.get((int) sample).ids()));
    }

    @Override
    public void start(long sample, GenerationQueue queue, BooleanSupplier cancelled, SampleSink sink)
            throws IOException {
        CustomExamples.Question question = data.questions().get((int) sample);
        ChatAnswers.Prompt prompt = prompts.get((int) sample);
        String target = question.target();
        ObjectNode doc = JsonNodeFactory.instance.objectNode();
        doc.put("question", question.messages().stream().map(ChatMessage::text).collect(Collectors.joining("\n\n")));
        if (question.accepted().texts().size() > 1) {
            question.accepted().texts().forEach(doc.putArray("references")::add);
        }
        ObjectNode line = SampleLine.of(sample, doc.put("answer", target), target, promptHash(sample));
        question.pair().ifPresent(pair -> putPreference(messages(question), pair, line, cancelled));
        if (fillsContext(prompt)) {
            ChatAnswers.putResponse(prompt, 0, "", false, line);
            sink.accept(grade(question, line));
        } else if (classes.isPresent()) {
            ClassTrie trie = classes.get().after(request(question));
            TextGenerator.Settings settings = trie.untilDecided(Sampling.GREEDY);
            queue.add(prompt.ids(), settings, () -> Generator.TokenListener.NEVER_STOP, completion -> {
                String answer = trie.classOf(completion.ids());
                ChatAnswers.putResponse(prompt, settings.maxNewTokens(), answer, !answer.isEmpty(), line);
                sink.accept(grade(question, line));
            });
        } else {
            int maxTokens = isExactMatch() ? 2 * longestReference(question) + MARGIN_TOKENS : MAX_ANSWER_TOKENS;
            new ChatAnswers(model, maxTokens)
                    .enqueue(prompt, line, queue, completedLine -> sink.accept(grade(question, completedLine)));
        }
    }

    private int longestReference(CustomExamples.Question question) throws IOException {
        int tokens = 0;
        for (String reference : question.accepted().texts()) {
            tokens = Math.max(tokens, model.tokenizer().encodeLiterally(reference).length);
        }
        return tokens;
    }

    private void putPreference(
            List<ChatMessage> prompt, Example.Pair pair, ObjectNode line, BooleanSupplier cancelled) {
        Example.Pair mapped = new Example.Pair(
                pair.conversation().withMessages(prompt), pair.format(), pair.chosen(), pair.rejected());
        PairLikelihood.of(model, chat, mapped, cancelled)
                .ifPresent(scores -> line.put("chosen_logprob", scores.chosen())
                        .put("rejected_logprob", scores.rejected())
                        .put(PREFERENCE_ACCURACY, scores.prefersChosen() ? 1.0 : 0.0));
    }

    private ObjectNode grade(CustomExamples.Question question, ObjectNode line) throws IOException {
        String answer = ChatAnswers.answer(line);
        double value = isExactMatch() && question.accepted().accepts(answer)
                ? 1
                : reward.score(
                        question.row(),
                        new ExampleReward.Response(
                                ChatAnswers.response(line),
                                answer,
                                line.path(ChatAnswers.CUT_OFF).asDouble() > 0));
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
        Map<String, Double> further = furtherMetrics(lines);
        metrics.putAll(further);
        further.keySet().forEach(metric -> higherIsBetter.put(metric, true));
        metrics.put(
                ChatAnswers.CUT_OFF, SampleLine.mean(lines, ChatAnswers.CUT_OFF).mean());
        higherIsBetter.put(ChatAnswers.CUT_OFF, false);
        return new TaskScore(name(), name(), metrics, higherIsBetter, lines.size(), data.available(), 0);
    }

    /** The metrics that depend on the kind of answers: classes, free text or preference pairs. */
    private Map<String, Double> furtherMetrics(List<ObjectNode> lines) {
        Map<String, Double> metrics = new LinkedHashMap<>();
        if (classes.isPresent()) {
            ClassReport report = classReport(lines);
            metrics.putAll(report.accuracy().metrics(ACCURACY));
            report.baselineAccuracy().ifPresent(accuracy -> metrics.put("baseline_acc", accuracy.value()));
        } else if (isExactMatch()) {
            ChrF chrF = new ChrF();
            for (int i = 0; i < lines.size(); i++) {
                chrF.add(
                        ChatAnswers.answer(lines.get(i)),
                        data.questions().get(i).accepted().texts());
            }
            metrics.put("chrf", chrF.score());
        }
        Accuracy preferences = preferenceAccuracy(lines);
        if (preferences.total() > 0) {
            metrics.putAll(preferences.metrics(PREFERENCE_ACCURACY));
        }
        return metrics;
    }

    private static Accuracy preferenceAccuracy(List<ObjectNode> lines) {
        return Accuracy.of(
                lines.stream().filter(line -> line.has(PREFERENCE_ACCURACY)).toList(),
                line -> line.get(PREFERENCE_ACCURACY).doubleValue() > 0);
    }

    private ClassReport classReport(List<ObjectNode> lines) {
        List<ClassReport.Prediction> predictions = new ArrayList<>();
        for (CustomExamples.Question question : data.questions()) {
            predictions.add(new ClassReport.Prediction(
                    question.messages(), question.expected(), ChatAnswers.answer(lines.get(predictions.size()))));
        }
        return new ClassReport(model.classes(), predictions, baseline);
    }

    @Override
    public Optional<String> note(List<ObjectNode> lines) {
        List<String> notes = new ArrayList<>(data.notes());
        overlongWarning.ifPresent(notes::add);
        if (classes.isPresent()) {
            notes.addAll(classReport(lines).lines());
            ClassReport.unseenWarning(
                            model.classes(),
                            data.questions().stream()
                                    .map(CustomExamples.Question::expected)
                                    .toList())
                    .ifPresent(notes::add);
        } else if (!model.classes().isEmpty()) {
            notes.add("the model was trained on " + model.classes().size()
                    + " classes; add --classes to constrain its answers to them");
        }
        long pairs = data.questions().stream()
                .filter(question -> question.pair().isPresent())
                .count();
        long unscored = pairs - preferenceAccuracy(lines).total();
        if (unscored > 0) {
            notes.add(PREFERENCE_ACCURACY + " leaves out " + unscored + " of " + pairs
                    + " pairs, whose answers are equal or do not fit the context or the chat template");
        }
        return notes.isEmpty() ? Optional.empty() : Optional.of(String.join("\n", notes));
    }

    @Override
    public ObjectNode settings() {
        ObjectNode settings = JsonNodeFactory.instance.objectNode();
        settings.put("task", name()).put("output_type", "generate_until").put("num_fewshot", 0);
        return settings.put(REWARD, reward.name())
                .set("first_prompt_ids", prompts.get(0).promptIds());
    }
}

package org.steelworks.ops.run.report;

import java.io.IOException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.IntPredicate;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.data.finetune.column.AcceptedAnswers;
import org.steelworks.data.finetune.example.ExampleScan;
import org.steelworks.data.finetune.example.ExampleSplit;
import org.steelworks.data.finetune.row.Example;
import org.steelworks.eval.classify.ClassConstraint;
import org.steelworks.eval.classify.ClassTrie;
import org.steelworks.eval.inference.ChatPrompt;
import org.steelworks.eval.inference.GenerationQueue;
import org.steelworks.eval.inference.LanguageModel;
import org.steelworks.eval.inference.PairLikelihood;
import org.steelworks.eval.score.ChrF;
import org.steelworks.eval.task.answer.FinalAnswer;
import org.steelworks.gpu.generate.Generator;
import org.steelworks.gpu.generate.Sampling;
import org.steelworks.text.chat.ChatMessage;
import org.steelworks.text.chat.ChatRequest;
import org.steelworks.text.chat.ReasoningTags;
import org.steelworks.text.tokens.Tokenizer;

/** Measures a model on held-out classes, free text and preference pairs. */
final class HeldOutScoring {
    /** A time limit that starts after the first few examples, because they include JIT warm-up. */
    private static final class TimeLimit {
        private final double seconds;
        private long startNs;

        TimeLimit(double seconds) {
            this.seconds = seconds;
        }

        boolean allowsMore(int completed) {
            if (completed < HeldOutAnswers.DISPLAY_COUNT) {
                startNs = System.nanoTime();
                return true;
            }
            return (System.nanoTime() - startNs) / 1e9 < seconds;
        }
    }

    private HeldOutScoring() {}

    /** Measures the loss on as many held-out rows as the time allows. Returns null if the run has no teacher. */
    static @Nullable HeldOutLoss loss(LanguageModel model, RunSpec.Training run, double seconds) throws IOException {
        return run.traits().hasTeacher() ? HeldOutLoss.of(model, run, new TimeLimit(seconds)::allowsMore) : null;
    }

    /** Classifies as many of the indexed questions as the time allows, in their order. */
    static List<HeldOutAnswers.Answer> classify(
            LanguageModel model,
            List<String> classes,
            List<ExampleSplit.Question> questions,
            List<Integer> indexes,
            double seconds)
            throws IOException {
        ChatPrompt chat = model.chat();
        ClassConstraint constraint = new ClassConstraint(chat, classes);
        Map<Integer, HeldOutAnswers.Answer> answers = new HashMap<>();
        TimeLimit limit = new TimeLimit(seconds);
        try (GenerationQueue queue = model.newQueue(HeldOutAnswers.BATCH_SIZE, () -> false)) {
            for (int i = 0; i < indexes.size() && limit.allowsMore(answers.size()); i++) {
                int index = indexes.get(i);
                ChatRequest request = new ChatRequest(questions.get(index).prompt());
                ClassTrie trie = constraint.after(request);
                queue.add(
                        chat.ids(request),
                        trie.untilDecided(Sampling.GREEDY),
                        () -> Generator.TokenListener.NEVER_STOP,
                        completion -> answers.put(
                                index,
                                new HeldOutAnswers.Answer(
                                        index, trie.classOf(completion.ids()), completion.ids().length, 0)));
                queue.awaitFreeSlot();
            }
            queue.finish();
        }
        return indexes.stream().limit(answers.size()).map(answers::get).toList();
    }

    /**
     * Returns the accepted answers of each question, without reasoning.
     *
     * @param joinsRows whether all rows with the same prompt give references
     */
    static List<AcceptedAnswers> accepted(
            List<ExampleSplit.Question> questions, boolean joinsRows, ReasoningTags tags) {
        UnaryOperator<String> finalAnswer = text -> FinalAnswer.of(text, tags);
        Map<List<ChatMessage>, AcceptedAnswers> byPrompt = new HashMap<>();
        for (ExampleSplit.Question question : questions) {
            if (joinsRows && question.accepted().isFreeText()) {
                byPrompt.merge(
                        question.prompt(),
                        question.accepted().map(finalAnswer),
                        (known, more) -> known.with(more.texts()));
            }
        }
        return questions.stream()
                .map(question -> byPrompt.getOrDefault(
                        question.prompt(), question.accepted().map(finalAnswer)))
                .toList();
    }

    /** Computes chrF. References are cut to the token limit of the answers, so that a perfect model scores 100. */
    static double chrF(
            LanguageModel model,
            List<ExampleSplit.Question> questions,
            List<HeldOutAnswers.Answer> answers,
            int maxTokens)
            throws IOException {
        ChrF chrF = new ChrF();
        Tokenizer tokenizer = model.tokenizer();
        UnaryOperator<String> cut = reference -> {
            int[] ids = tokenizer.encodeLiterally(reference);
            return ids.length > maxTokens ? tokenizer.decode(Arrays.copyOf(ids, maxTokens), false) : reference;
        };
        List<AcceptedAnswers> accepted = accepted(questions, true, tokenizer.reasoningTags());
        Set<List<ChatMessage>> scored = new HashSet<>();
        for (HeldOutAnswers.Answer answer : answers) {
            if (scored.add(questions.get(answer.question()).prompt())) {
                chrF.add(
                        FinalAnswer.of(answer.text(), tokenizer.reasoningTags()),
                        accepted.get(answer.question()).map(cut).texts());
            }
        }
        return chrF.score();
    }

    /** Scores as many of a DPO run's selected held-out pairs as the time allows. Other kinds of run have none. */
    static Map<Integer, PairLikelihood> pairs(
            LanguageModel model, RunSpec.Training run, IntPredicate isSelected, double seconds) throws IOException {
        if (!run.kind().hasPairs()) {
            return Map.of();
        }
        ChatPrompt chat = model.chat();
        List<Example.Pair> pairs = ExampleScan.heldOutPairs(run.examples());
        Map<Integer, PairLikelihood> scores = new TreeMap<>();
        TimeLimit limit = new TimeLimit(seconds);
        for (int i = 0; i < pairs.size() && limit.allowsMore(scores.size()); i++) {
            int index = i;
            if (isSelected.test(index)) {
                PairLikelihood.of(model, chat, pairs.get(index), () -> false)
                        .ifPresent(score -> scores.put(index, score));
            }
        }
        return scores;
    }
}

package org.steelworks.ops.run.report;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.steelworks.core.spec.EndTokenMove;
import org.steelworks.core.spec.ExamplesSpec;
import org.steelworks.core.spec.RunKind;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.core.spec.Thinking;
import org.steelworks.data.finetune.column.AcceptedAnswers;
import org.steelworks.data.finetune.example.ExampleSplit;
import org.steelworks.eval.inference.AnswerBudget;
import org.steelworks.eval.inference.LanguageModel;
import org.steelworks.eval.inference.ModelChoice;
import org.steelworks.eval.inference.ModelDevice;
import org.steelworks.eval.inference.PairLikelihood;
import org.steelworks.eval.inference.SharedGenerator;
import org.steelworks.eval.inference.TextGenerator;
import org.steelworks.eval.task.answer.FinalAnswer;
import org.steelworks.gpu.generate.Completion;
import org.steelworks.gpu.generate.GenerationListener;
import org.steelworks.gpu.generate.Generator;
import org.steelworks.gpu.generate.Sampling;
import org.steelworks.ops.run.finetune.TuningExamples;
import org.steelworks.text.chat.ChatRequest;
import org.steelworks.text.chat.ReasoningTags;
import org.steelworks.text.chat.template.value.RefusedConversation;

/**
 * A model's greedy answers to held-out questions.
 *
 * @param scored whether the expected answers are short enough for exact matches to be meaningful
 * @param maxTokens the token limit of an answer, excluding its reasoning
 * @param classes the classes to which the answers are constrained, or empty for free text
 * @param chrF the score of free-text SFT answers, and otherwise null
 * @param pairs for DPO, the likelihoods of the scored pairs by their index among the held-out pairs
 * @param tags the model's reasoning tags
 * @param loss null unless the run has a teacher and held-out answers or documents
 */
public record HeldOutAnswers(
        boolean scored,
        int maxTokens,
        List<Answer> answers,
        List<String> classes,
        @Nullable Double chrF,
        Map<Integer, PairLikelihood> pairs,
        ReasoningTags tags,
        @Nullable HeldOutLoss loss) {
    /** The number of answers to show. They are generated even if the time is up. */
    static final int DISPLAY_COUNT = 3;

    static final int BATCH_SIZE = 8;
    private static final int SHORT_ANSWER_TOKENS = 64;
    private static final int GRPO_MAX_TOKENS = 256;
    private static final int SAMPLED_MAX_TOKENS = 128;

    /** The minimum token budget for reasoning, which applies even if the expected answers contain none. */
    private static final int MIN_REASONING_TOKENS = 512;

    /** Extra tokens for the end token, and to detect that an answer is too long. */
    private static final int SPARE_TOKENS = 8;

    /**
     * @param question the index among the held-out questions
     * @param text the answer with its reasoning, including an opening tag from the prompt
     * @param probability the model's probability of the whole answer, or 0 for a class
     * @param ended whether the answer was complete within its token limit; false in the files of earlier releases
     */
    public record Answer(int question, String text, int tokens, double probability, boolean ended) {
        public Answer(int question, String text, int tokens, double probability) {
            this(question, text, tokens, probability, true);
        }
    }

    public HeldOutAnswers {
        // Earlier releases stored none of these.
        classes = classes == null ? List.of() : classes;
        pairs = pairs == null ? Map.of() : pairs;
        tags = tags == null ? ReasoningTags.ANGLE : tags;
    }

    /** Generates the initial model's answers to as many held-out questions as the time limit allows. */
    static HeldOutAnswers generateBeforeTraining(
            Path path, RunSpec.Training run, ModelDevice device, List<ExampleSplit.Question> questions, double seconds)
            throws IOException, InterruptedException {
        RunKind kind = run.kind();
        List<String> classes = TuningExamples.classes(run);
        try (LanguageModel model = load(path, run, device, true)) {
            if (!classes.isEmpty()
                    || kind.hasPairs()
                    || (kind.isFineTuning() && run.examples().thinking() != Thinking.AUTO)) {
                // Both models must be scored on the same tokens, and answer in the same mode.
                model.useTemplate(TuningExamples.request(run).template());
            } else if (kind.isFineTuning() && run.examples().template().equals(ExamplesSpec.PLAIN)) {
                model.usePlainFormat();
            }
            ReasoningTags tags = model.tokenizer().reasoningTags();
            boolean hasAnswers =
                    questions.stream().anyMatch(question -> !question.answer().isEmpty());
            boolean hasReferences =
                    kind.imitatesAnswers() && (hasAnswers || !run.examples().takesBarePrompts());
            Predicate<ExampleSplit.Question> lacksReference = question -> hasReferences
                    && run.examples().takesBarePrompts()
                    && question.answer().isEmpty();
            HeldOutLoss loss = HeldOutScoring.loss(model, run, seconds);
            List<Integer> lengths = new ArrayList<>();
            for (ExampleSplit.Question question : questions) {
                if (!lacksReference.test(question)) {
                    lengths.add(model.tokenizer().encodeLiterally(FinalAnswer.of(question.answer(), tags)).length);
                }
            }
            Collections.sort(lengths);
            boolean scored =
                    hasReferences && !lengths.isEmpty() && lengths.get(lengths.size() / 2) <= SHORT_ANSWER_TOKENS;
            int defaultMaxTokens = kind.hasRewards()
                    ? GRPO_MAX_TOKENS
                    : run.traits().hasRollouts() ? SAMPLED_MAX_TOKENS : SHORT_ANSWER_TOKENS;
            int maxTokens = scored
                    ? Math.min(4 * SHORT_ANSWER_TOKENS, lengths.get(lengths.size() - 1)) + SPARE_TOKENS
                    : defaultMaxTokens;
            List<Integer> usable = new ArrayList<>();
            for (int i = 0; i < questions.size(); i++) {
                if (!lacksReference.test(questions.get(i)) && fitsContext(model, run, questions.get(i))) {
                    usable.add(i);
                }
            }
            if (!classes.isEmpty()) {
                return new HeldOutAnswers(
                        true,
                        maxTokens,
                        HeldOutScoring.classify(model, classes, questions, usable, seconds),
                        classes,
                        null,
                        Map.of(),
                        tags,
                        loss);
            }
            int count = Math.min(
                    usable.size(),
                    hasReferences ? Integer.MAX_VALUE : run.traits().hasRollouts() ? BATCH_SIZE : DISPLAY_COUNT);
            List<Answer> answers = generate(model, kind, questions, usable.subList(0, count), maxTokens, seconds);
            return new HeldOutAnswers(
                    scored,
                    maxTokens,
                    answers,
                    classes,
                    hasReferences ? HeldOutScoring.chrF(model, questions, answers, maxTokens) : null,
                    HeldOutScoring.pairs(model, run, index -> true, seconds),
                    tags,
                    loss);
        }
    }

    /** Generates the fine-tuned model's answers to the same questions. */
    HeldOutAnswers generateAfterTraining(
            Path path, RunSpec.Training run, ModelDevice device, List<ExampleSplit.Question> questions)
            throws IOException, InterruptedException {
        try (LanguageModel model = load(path, run, device, false)) {
            return repeat(model, run, questions, Optional.empty());
        }
    }

    /** Generates a teacher's answers to the same questions. It gets the student's chat format, as in training. */
    HeldOutAnswers generateWithTeacher(
            Path path, RunSpec.Training run, ModelDevice device, List<ExampleSplit.Question> questions)
            throws IOException, InterruptedException {
        try (LanguageModel model = LanguageModel.load(path, null, device)) {
            if (!run.kind().isFineTuning()) {
                return repeat(model, run, questions, Optional.empty());
            }
            List<Integer> ownEnds = List.copyOf(model.conventions().endTokens(model.tokenizer()));
            model.useTemplate(TuningExamples.request(run).template());
            List<Integer> studentEnd = model.chat().endToken().stream().boxed().toList();
            return repeat(
                    model,
                    run,
                    questions,
                    EndTokenMove.of(ownEnds, studentEnd, model.spec().vocabSize()));
        }
    }

    private HeldOutAnswers repeat(
            LanguageModel model,
            RunSpec.Training run,
            List<ExampleSplit.Question> questions,
            Optional<EndTokenMove> move)
            throws IOException, InterruptedException {
        List<Integer> questionIndexes = answers.stream().map(Answer::question).toList();
        double seconds = Double.POSITIVE_INFINITY;
        int lossRows = loss == null ? 0 : loss.rows();
        List<Answer> repeated = classes.isEmpty()
                ? generate(model, run.kind(), questions, questionIndexes, maxTokens, seconds)
                : HeldOutScoring.classify(model, classes, questions, questionIndexes, seconds);
        return new HeldOutAnswers(
                scored,
                maxTokens,
                repeated,
                classes,
                chrF == null ? null : HeldOutScoring.chrF(model, questions, repeated, maxTokens),
                HeldOutScoring.pairs(model, run, pairs::containsKey, seconds),
                tags,
                loss == null ? null : HeldOutLoss.of(model, run, rows -> rows < lossRows, move));
    }

    /** Counts the answers that equal an accepted one, ignoring reasoning and surrounding white space. */
    long exactMatches(List<ExampleSplit.Question> questions) {
        List<AcceptedAnswers> accepted = HeldOutScoring.accepted(questions, classes.isEmpty(), tags);
        return answers.stream()
                .filter(answer -> accepted.get(answer.question()).accepts(FinalAnswer.of(answer.text(), tags)))
                .count();
    }

    /** The median probability of the answers, or 0 if there are none. */
    public double confidence() {
        return answers.stream()
                .mapToDouble(Answer::probability)
                .sorted()
                .skip(answers.size() / 2)
                .findFirst()
                .orElse(0);
    }

    /** Loads the starting model or the trained one. The latter answers alike from its checkpoint and its export. */
    static LanguageModel load(Path path, RunSpec.Training run, ModelDevice device, boolean isStart) throws IOException {
        boolean fourBits = HeldOutQuestions.keepsFourBits(run, device);
        ModelChoice choice = new ModelChoice(path, null, null, Thinking.AUTO, isStart && fourBits);
        return isStart || fourBits ? LanguageModel.load(choice, device) : LanguageModel.loadMerged(choice, device);
    }

    private static boolean fitsContext(LanguageModel model, RunSpec.Training run, ExampleSplit.Question question)
            throws IOException {
        try {
            // Leave a margin, because the chat template used for training may add a few tokens.
            return prompt(model, run.kind(), question).length + SPARE_TOKENS < ModelSizes.contextLength(run);
        } catch (RefusedConversation e) {
            return false;
        }
    }

    private static int[] prompt(LanguageModel model, RunKind kind, ExampleSplit.Question question) throws IOException {
        return kind == RunKind.PRETRAIN
                ? model.tokenizer().encodePrompt(question.prompt().get(0).text())
                : model.chat().ids(question.prompt());
    }

    private static List<Answer> generate(
            LanguageModel model,
            RunKind kind,
            List<ExampleSplit.Question> questions,
            List<Integer> questionIndexes,
            int maxTokens,
            double seconds)
            throws IOException, InterruptedException {
        TextGenerator textGenerator = new TextGenerator(model);
        Set<Integer> stopTokenIds =
                kind == RunKind.PRETRAIN ? textGenerator.defaultStopIds() : textGenerator.chatStopIds();
        IntSummaryStatistics reasoningStats = reasoningLengths(model, questions);
        int reasoningTokens = (int) Math.min(
                AnswerBudget.MAX_REASONING_TOKENS, Math.max(MIN_REASONING_TOKENS, 2L * reasoningStats.getMax()));
        Generator.Request request =
                new Generator.Request(reasoningTokens + maxTokens, Sampling.GREEDY, stopTokenIds, 0, -1);
        List<Answer> answers = new ArrayList<>();
        long startNs = 0;
        try (SharedGenerator generator = model.newSharedGenerator(
                new SharedGenerator.Limits(BATCH_SIZE, BATCH_SIZE, model.cacheBudget(BATCH_SIZE), 0))) {
            while (answers.size() < questionIndexes.size()
                    && (answers.isEmpty()
                            || (System.nanoTime() - startNs) / 1e9 * expectedSlowdown(answers, reasoningStats)
                                    < seconds)) {
                int end = Math.min(
                        questionIndexes.size(), answers.size() + (answers.isEmpty() ? DISPLAY_COUNT : BATCH_SIZE));
                List<TokenCollector> batch = new ArrayList<>();
                for (int question : questionIndexes.subList(answers.size(), end)) {
                    boolean startsInReasoning = kind != RunKind.PRETRAIN
                            && model.chat()
                                    .opensReasoning(new ChatRequest(
                                            questions.get(question).prompt()));
                    TokenCollector collector = new TokenCollector(
                            startsInReasoning,
                            new AnswerBudget(model.tokenizer(), startsInReasoning, reasoningTokens, maxTokens));
                    batch.add(collector);
                    generator.begin(prompt(model, kind, questions.get(question)), request, collector, () -> false);
                }
                for (TokenCollector collector : batch) {
                    int[] ids = collector.await();
                    answers.add(new Answer(
                            questionIndexes.get(answers.size()),
                            FinalAnswer.withOpeningTag(
                                    textGenerator.text(ids, stopTokenIds),
                                    collector.startsInReasoning,
                                    model.tokenizer().reasoningTags()),
                            ids.length,
                            Math.exp(collector.logProb),
                            ids.length > 0 && stopTokenIds.contains(ids[ids.length - 1])));
                }
                if (end <= DISPLAY_COUNT) {
                    // The first batch includes JIT warm-up, so start the timer after it.
                    startNs = System.nanoTime();
                }
            }
        }
        return answers;
    }

    /** Returns statistics of the reasoning length, in tokens, of the expected answers. */
    private static IntSummaryStatistics reasoningLengths(LanguageModel model, List<ExampleSplit.Question> questions)
            throws IOException {
        IntSummaryStatistics lengths = new IntSummaryStatistics();
        for (ExampleSplit.Question question : questions) {
            String text = question.answer();
            String reasoning = text.substring(
                    0,
                    text.length()
                            - FinalAnswer.of(text, model.tokenizer().reasoningTags())
                                    .length());
            lengths.accept(model.tokenizer().encodeLiterally(reasoning).length);
        }
        return lengths;
    }

    /**
     * Estimates the factor by which generation will slow down once the model produces reasoning as long as the
     * dataset's.
     */
    private static double expectedSlowdown(List<Answer> answers, IntSummaryStatistics reasoning) {
        return Math.max(
                1,
                reasoning.getAverage()
                        / answers.stream().mapToInt(Answer::tokens).average().orElseThrow());
    }

    private static final class TokenCollector implements GenerationListener {
        private final IntStream.Builder ids = IntStream.builder();
        private final CountDownLatch ended = new CountDownLatch(1);
        private final boolean startsInReasoning;
        private final AnswerBudget budget;
        private double logProb;
        private @Nullable RuntimeException failure;

        TokenCollector(boolean startsInReasoning, AnswerBudget budget) {
            this.startsInReasoning = startsInReasoning;
            this.budget = budget;
        }

        @Override
        public boolean onToken(Completion.Token token) {
            ids.add(token.id());
            logProb += token.alternatives().orElseThrow().logProb();
            return budget.onToken(token);
        }

        @Override
        public void onEnd(Completion.FinishReason finishReason) {
            ended.countDown();
        }

        @Override
        public void onFailure(RuntimeException cause) {
            failure = cause;
            ended.countDown();
        }

        int[] await() throws InterruptedException {
            ended.await();
            if (failure != null) {
                throw failure;
            }
            return ids.build().toArray();
        }
    }
}

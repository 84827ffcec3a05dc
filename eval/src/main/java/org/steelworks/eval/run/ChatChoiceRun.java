package org.steelworks.eval.run;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.steelworks.core.digest.Sha256;
import org.steelworks.eval.inference.GenerationQueue;
import org.steelworks.eval.inference.LanguageModel;
import org.steelworks.eval.score.TaskScore;
import org.steelworks.eval.source.ChoiceDataset;
import org.steelworks.eval.task.ChoiceBenchmark;
import org.steelworks.eval.task.Style;
import org.steelworks.eval.task.answer.ChoiceItem;
import org.steelworks.eval.task.answer.ExtractedAnswer;

/**
 * Evaluates one subject of a multiple-choice benchmark in chat mode. The answer letter is extracted from the generated
 * text.
 */
final class ChatChoiceRun implements TaskRun {
    private record Sample(ChoiceItem item, ChatAnswers.Prompt question) {}

    private final BenchmarkSubject benchmarkSubject;
    private final boolean chainOfThought;
    private final ChatAnswers answers;
    private final long totalQuestions;
    private final List<Sample> samples;

    private ChatChoiceRun(
            BenchmarkSubject benchmarkSubject,
            boolean chainOfThought,
            ChatAnswers answers,
            long totalQuestions,
            List<Sample> samples) {
        this.benchmarkSubject = benchmarkSubject;
        this.chainOfThought = chainOfThought;
        this.answers = answers;
        this.totalQuestions = totalQuestions;
        this.samples = samples;
    }

    /** Reads a subject and builds all its prompts. */
    static ChatChoiceRun open(
            ChoiceDataset dataset, String subject, LanguageModel model, EvalSpec spec, PromptMappers mappers)
            throws IOException {
        ChoiceBenchmark benchmark = dataset.benchmark();
        boolean chainOfThought = spec.promptOptions().chainOfThought() && benchmark == ChoiceBenchmark.CEVAL;
        ChatAnswers answers = new ChatAnswers(model, benchmark.maxAnswerTokens());
        List<ChoiceItem> items = dataset.subjects().get(subject).questions();
        List<Sample> samples = new ArrayList<>();
        for (ChoiceItem item : items.subList(0, (int) Math.min(spec.limit(), items.size()))) {
            samples.add(new Sample(
                    item,
                    answers.question(
                            item.question(),
                            questionText -> mappers.map(benchmark.question(
                                    new ChoiceItem(item.source(), questionText, item.options(), item.answer()),
                                    chainOfThought)))));
        }
        String group = benchmark.key()
                + (chainOfThought ? "_chat_reasoned" : "_chat")
                + (dataset.split().equals(benchmark.split()) ? "" : "_" + dataset.split());
        BenchmarkSubject benchmarkSubject =
                new BenchmarkSubject(benchmark, Style.ORIGINAL, group, dataset.split(), subject);
        return new ChatChoiceRun(benchmarkSubject, chainOfThought, answers, items.size(), samples);
    }

    @Override
    public Optional<BenchmarkSubject> benchmarkSubject() {
        return Optional.of(benchmarkSubject);
    }

    @Override
    public String name() {
        return benchmarkSubject.group() + "_" + benchmarkSubject.subject();
    }

    @Override
    public long samples() {
        return samples.size();
    }

    @Override
    public String promptHash(long sample) {
        return Sha256.of(samples.get((int) sample).question().text());
    }

    @Override
    public void start(long sampleIndex, GenerationQueue queue, BooleanSupplier cancelled, SampleSink sink)
            throws IOException {
        Sample sample = samples.get((int) sampleIndex);
        ChoiceItem item = sample.item();
        ObjectNode line = SampleLine.of(sampleIndex, SampleLine.doc(item), item.letter(), promptHash(sampleIndex));
        answers.enqueue(sample.question(), line, queue, completedLine -> {
            grade(completedLine, item, benchmarkSubject.benchmark(), chainOfThought);
            sink.accept(completedLine);
        });
    }

    /** Grades the answer in {@code line} and adds the verdict to that line. */
    static void grade(ObjectNode line, ChoiceItem item, ChoiceBenchmark benchmark, boolean chainOfThought) {
        ExtractedAnswer extracted = benchmark.extractAnswer(ChatAnswers.answer(line), item, chainOfThought);
        ChatAnswers.putVerdict(
                line,
                extracted.answer(),
                extracted.rule(),
                extracted.found(),
                extracted.answer().equals(item.letter()));
        if (!item.hasAnswer()) {
            ChatAnswers.removeVerdict(line);
        }
    }

    @Override
    public TaskScore score(List<ObjectNode> lines) {
        return ChatAnswers.score(name(), "- " + benchmarkSubject.subject(), lines, totalQuestions, 0);
    }

    @Override
    public ObjectNode settings() {
        return ChatAnswers.settings(
                name(), benchmarkSubject.split(), 0, samples.get(0).question());
    }
}

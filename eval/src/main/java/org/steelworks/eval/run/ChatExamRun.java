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
import org.steelworks.eval.source.ExamFolder;
import org.steelworks.eval.task.ChoiceExam;
import org.steelworks.eval.task.Style;
import org.steelworks.eval.task.answer.ChoiceItem;
import org.steelworks.eval.task.answer.Found;

/**
 * Evaluates one subject of a multiple-choice benchmark in chat mode. The answer letter is extracted from the generated
 * text.
 */
final class ChatExamRun implements TaskRun {
    private record Sample(ChoiceItem item, WrittenAnswer.Question question) {}

    private final ExamPart part;
    private final boolean chainOfThought;
    private final WrittenAnswer answers;
    private final long available;
    private final List<Sample> samples;

    private ChatExamRun(ExamPart part, boolean chainOfThought, WrittenAnswer answers, long available, List<Sample> samples) {
        this.part = part;
        this.chainOfThought = chainOfThought;
        this.answers = answers;
        this.available = available;
        this.samples = samples;
    }

    /** Reads a subject and builds all its prompts. */
    static ChatExamRun open(
            ExamFolder folder, String subject, LanguageModel model, EvalSpec spec, PromptMappers mappers)
            throws IOException {
        ChoiceExam benchmark = folder.benchmark();
        boolean chainOfThought = spec.promptOptions().reasoned() && benchmark == ChoiceExam.CEVAL;
        WrittenAnswer answers = new WrittenAnswer(model, benchmark.maxAnswerTokens());
        List<ChoiceItem> items = folder.subjects().get(subject).questions();
        List<Sample> samples = new ArrayList<>();
        for (ChoiceItem item : items.subList(0, (int) Math.min(spec.limit(), items.size()))) {
            samples.add(new Sample(
                    item,
                    answers.question(
                            item.question(),
                            questionText -> mappers.map(benchmark.question(
                                    new ChoiceItem(item.source(), questionText, item.options(), item.answer()), chainOfThought)))));
        }
        String group = benchmark.key()
                + (chainOfThought ? "_chat_reasoned" : "_chat")
                + (folder.split().equals(benchmark.split()) ? "" : "_" + folder.split());
        ExamPart part = new ExamPart(benchmark, Style.ORIGINAL, group, folder.split(), subject);
        return new ChatExamRun(part, chainOfThought, answers, items.size(), samples);
    }

    @Override
    public Optional<ExamPart> part() {
        return Optional.of(part);
    }

    @Override
    public String name() {
        return part.group() + "_" + part.subject();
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
    public void start(long number, GenerationQueue queue, BooleanSupplier cancelled, SampleSink sink)
            throws IOException {
        Sample sample = samples.get((int) number);
        ChoiceItem item = sample.item();
        ObjectNode line = SampleLine.of(number, SampleLine.doc(item), item.letter(), promptHash(number));
        answers.enqueue(sample.question(), line, queue, answered -> {
            grade(answered, item, part.benchmark(), chainOfThought);
            sink.accept(answered);
        });
    }

    /** Grades the answer in {@code line} and adds the verdict to that line. */
    static void grade(ObjectNode line, ChoiceItem item, ChoiceExam benchmark, boolean chainOfThought) {
        Found extracted = benchmark.extractAnswer(WrittenAnswer.answer(line), item, chainOfThought);
        WrittenAnswer.putVerdict(
                line,
                extracted.answer(),
                extracted.rule(),
                extracted.found(),
                extracted.answer().equals(item.letter()));
        if (!item.hasAnswer()) {
            WrittenAnswer.removeVerdict(line);
        }
    }

    @Override
    public TaskScore score(List<ObjectNode> lines) {
        return WrittenAnswer.score(name(), "- " + part.subject(), lines, available, 0);
    }

    @Override
    public ObjectNode settings() {
        return WrittenAnswer.settings(name(), part.split(), 0, samples.get(0).question());
    }
}

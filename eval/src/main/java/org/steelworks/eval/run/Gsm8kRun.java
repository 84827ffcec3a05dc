package org.steelworks.eval.run;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.steelworks.eval.inference.LanguageModel;
import org.steelworks.eval.score.TaskScore;
import org.steelworks.eval.source.Gsm8kFile;
import org.steelworks.eval.task.answer.NumberAnswer;

/** Word problems of GSM8K, answered in a chat: the last number of the answer counts. */
final class Gsm8kRun implements TaskRun {
    static final String NAME = "gsm8k_chat";
    private static final int TOKENS = 6096;

    private record Sample(Gsm8kFile.Problem problem, WrittenAnswer.Question question) {}

    private final WrittenAnswer answers;
    private final int fewShot;
    private final long available;
    private final List<Sample> samples;

    private Gsm8kRun(WrittenAnswer answers, int fewShot, long available, List<Sample> samples) {
        this.answers = answers;
        this.fewShot = fewShot;
        this.available = available;
        this.samples = samples;
    }

    /** Reads the problems and makes all prompts. */
    static Gsm8kRun open(Path data, LanguageModel model, EvalSpec spec, PromptMappers mappers) throws IOException {
        WrittenAnswer answers = new WrittenAnswer(model, TOKENS);
        List<Gsm8kFile.Problem> problems = Gsm8kFile.problems(data);
        StringBuilder examples = new StringBuilder();
        for (Gsm8kFile.Problem example : Gsm8kFile.examples(data, spec.fewShot())) {
            examples.append(steps(example.question()))
                    .append('\n')
                    .append(example.solution())
                    .append("\nThe answer is ")
                    .append(NumberAnswer.last(example.answer()).orElseThrow())
                    .append("\n\n");
        }
        List<Sample> samples = new ArrayList<>();
        for (Gsm8kFile.Problem problem : problems.subList(0, (int) Math.min(spec.limit(), problems.size()))) {
            samples.add(new Sample(
                    problem,
                    answers.question(
                            problem.question(),
                            core -> mappers.map(spec.fewShot() == 0 ? core : examples + steps(core)))));
        }
        return new Gsm8kRun(answers, spec.fewShot(), problems.size(), samples);
    }

    private static String steps(String question) {
        return "Question: " + question + "\nLet's think step by step";
    }

    @Override
    public String name() {
        return NAME;
    }

    @Override
    public long samples() {
        return samples.size();
    }

    @Override
    public String promptHash(long sample) {
        return SampleLine.sha256(samples.get((int) sample).question().text());
    }

    @Override
    public ObjectNode compute(long number, BooleanSupplier cancelled) throws IOException {
        Sample sample = samples.get((int) number);
        Gsm8kFile.Problem problem = sample.problem();
        ObjectNode doc = JsonNodeFactory.instance
                .objectNode()
                .put("question", problem.question())
                .put("answer", problem.answer());
        ObjectNode line = SampleLine.of(number, doc, problem.answer(), promptHash(number));
        answers.write(sample.question(), line, cancelled);
        judge(line);
        return line;
    }

    /** @param line with problem and answer; it is given the verdict */
    static void judge(ObjectNode line) {
        String response = WrittenAnswer.response(line);
        String last = NumberAnswer.last(response).orElse("");
        boolean right =
                NumberAnswer.same(response, line.path("doc").path("answer").asText());
        WrittenAnswer.verdict(line, last, "last number", !last.isEmpty(), right);
    }

    @Override
    public TaskScore score(List<ObjectNode> lines) {
        return WrittenAnswer.score(NAME, NAME, lines, available, fewShot);
    }

    @Override
    public ObjectNode settings() {
        return WrittenAnswer.settings(NAME, "test", fewShot, samples.get(0).question());
    }

    @Override
    public void close() {
        // holds nothing but memory
    }
}

package org.steelworks.eval.run;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.steelworks.core.digest.Sha256;
import org.steelworks.eval.inference.GenerationQueue;
import org.steelworks.eval.score.TaskScore;

/**
 * Evaluates a benchmark without subjects in chat mode.
 *
 * @param totalProblems the number of problems in the data set, which may exceed the number evaluated
 */
record ChatProblemRun(
        String name, ChatAnswers answers, int fewShot, long totalProblems, List<Problem> problems, Grader grader)
        implements TaskRun {
    /** A prompt, with the {@code doc} and {@code target} of its line in the samples file. */
    record Problem(ObjectNode doc, String target, ChatAnswers.Prompt question) {}

    /** Grades a sample line that contains the problem and the model's response, and adds the result to it. */
    interface Grader {
        void grade(ObjectNode line) throws IOException;
    }

    @Override
    public long samples() {
        return problems.size();
    }

    @Override
    public String promptHash(long sample) {
        return Sha256.of(problems.get((int) sample).question().text());
    }

    @Override
    public void start(long sample, GenerationQueue queue, BooleanSupplier cancelled, SampleSink sink)
            throws IOException {
        Problem problem = problems.get((int) sample);
        ObjectNode line = SampleLine.of(sample, problem.doc().deepCopy(), problem.target(), promptHash(sample));
        answers.enqueue(problem.question(), line, queue, completedLine -> {
            grader.grade(completedLine);
            sink.accept(completedLine);
        });
    }

    @Override
    public TaskScore score(List<ObjectNode> lines) {
        return ChatAnswers.score(name, name, lines, totalProblems, fewShot);
    }

    @Override
    public ObjectNode settings() {
        return ChatAnswers.settings(name, "test", fewShot, problems.get(0).question());
    }
}

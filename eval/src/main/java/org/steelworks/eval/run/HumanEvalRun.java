package org.steelworks.eval.run;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.steelworks.data.read.input.SkippedFiles;
import org.steelworks.eval.inference.LanguageModel;
import org.steelworks.eval.sandbox.PythonSandbox;
import org.steelworks.eval.sandbox.Verdict;
import org.steelworks.eval.source.HumanEvalFile;
import org.steelworks.eval.task.CodeProblem;
import org.steelworks.eval.task.answer.CodeAnswer;
import org.steelworks.eval.task.answer.ExtractedAnswer;

/** Evaluates HumanEval in chat mode as pass@1: a generated function is correct if it passes its test. */
final class HumanEvalRun {
    static final String NAME = "humaneval_chat";
    private static final int MAX_ANSWER_TOKENS = 1024;

    private HumanEvalRun() {}

    /**
     * Reads the problems and builds all prompts.
     *
     * @throws IOException if the data is unusable, the sandbox is unavailable or the reference solutions fail
     */
    static TaskRun open(Path data, LanguageModel model, EvalSpec spec, PromptMappers mappers, SkippedFiles skipped)
            throws IOException {
        List<CodeProblem> all = HumanEvalFile.problems(data, skipped);
        List<CodeProblem> chosen = all.subList(0, (int) Math.min(spec.limit(), all.size()));
        PythonSandbox sandbox = PythonSandbox.open();
        checkReferenceSolutions(chosen, sandbox);
        ChatAnswers answers = new ChatAnswers(model, MAX_ANSWER_TOKENS);
        List<ChatProblemRun.Problem> samples = new ArrayList<>();
        for (CodeProblem problem : chosen) {
            ObjectNode doc = JsonNodeFactory.instance
                    .objectNode()
                    .put("task_id", problem.id())
                    .put("prompt", problem.prompt())
                    .put("entry_point", problem.function())
                    .put("canonical_solution", problem.solution())
                    .put("test", problem.test());
            ChatAnswers.Prompt question = answers.question(problem.text(), text -> mappers.map(problem.question(text)));
            samples.add(new ChatProblemRun.Problem(doc, problem.solution(), question));
        }
        return new ChatProblemRun(NAME, answers, 0, all.size(), samples, line -> grade(List.of(line), sandbox));
    }

    /** Checks that the reference solutions pass. Otherwise, generated programs would fail for the same reason. */
    private static void checkReferenceSolutions(List<CodeProblem> problems, PythonSandbox sandbox) throws IOException {
        List<Verdict> verdicts = sandbox.run(problems.stream()
                .map(problem -> problem.program(problem.solution()))
                .toList());
        List<String> failed = new ArrayList<>();
        for (int i = 0; i < problems.size(); i++) {
            if (!verdicts.get(i).passed()) {
                failed.add(problems.get(i).id() + " (" + verdicts.get(i).text() + ")");
            }
        }
        if (!failed.isEmpty()) {
            throw new IOException(
                    "the data set's reference solutions do not pass on this machine, so the model is not evaluated: "
                            + String.join(", ", failed)
                            + "; fetch the data again, or retry when the machine is less busy");
        }
    }

    /**
     * Runs the generated programs, a few at a time.
     *
     * @param lines samples with a problem and an answer. The verdicts are added to them.
     */
    static void grade(List<ObjectNode> lines, PythonSandbox sandbox) throws IOException {
        List<ExtractedAnswer> extracted = new ArrayList<>();
        List<String> programs = new ArrayList<>();
        for (ObjectNode line : lines) {
            JsonNode doc = line.path("doc");
            CodeProblem problem = new CodeProblem(
                    doc.path("task_id").asText(),
                    doc.path("prompt").asText(),
                    doc.path("entry_point").asText(),
                    doc.path("canonical_solution").asText(),
                    doc.path("test").asText());
            ExtractedAnswer code = CodeAnswer.of(ChatAnswers.answer(line), problem.function());
            extracted.add(code);
            programs.add(problem.program(code.answer()));
        }
        List<Verdict> verdicts = sandbox.run(programs);
        for (int i = 0; i < lines.size(); i++) {
            ExtractedAnswer code = extracted.get(i);
            Verdict verdict = verdicts.get(i);
            ChatAnswers.putVerdict(lines.get(i), code.answer(), code.rule(), code.found(), verdict.passed());
            lines.get(i).put("verdict", verdict.text());
        }
    }
}

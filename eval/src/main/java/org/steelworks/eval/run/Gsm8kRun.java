package org.steelworks.eval.run;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.steelworks.data.read.input.SkippedFiles;
import org.steelworks.eval.inference.LanguageModel;
import org.steelworks.eval.source.Gsm8kFile;
import org.steelworks.eval.task.answer.NumberAnswer;

/** Evaluates GSM8K word problems in chat mode. The last number in the response is the answer. */
final class Gsm8kRun {
    static final String NAME = "gsm8k_chat";
    private static final int MAX_ANSWER_TOKENS = 6096;

    private Gsm8kRun() {}

    /** Reads the problems and makes all prompts. */
    static TaskRun open(Path data, LanguageModel model, EvalSpec spec, PromptMappers mappers, SkippedFiles skipped)
            throws IOException {
        ChatAnswers answers = new ChatAnswers(model, MAX_ANSWER_TOKENS);
        List<Gsm8kFile.Problem> problems = Gsm8kFile.problems(data, skipped);
        StringBuilder examples = new StringBuilder();
        for (Gsm8kFile.Problem example : Gsm8kFile.fewShotExamples(data, spec.fewShot(), skipped)) {
            examples.append(stepByStepPrompt(example.question()))
                    .append('\n')
                    .append(example.solution())
                    .append("\nThe answer is ")
                    .append(NumberAnswer.last(example.answer()).orElseThrow())
                    .append("\n\n");
        }
        List<ChatProblemRun.Problem> samples = new ArrayList<>();
        for (Gsm8kFile.Problem problem : problems.subList(0, (int) Math.min(spec.limit(), problems.size()))) {
            ObjectNode doc = JsonNodeFactory.instance
                    .objectNode()
                    .put("question", problem.question())
                    .put("answer", problem.answer());
            ChatAnswers.Prompt question = answers.question(
                    problem.question(),
                    questionText -> mappers.map(
                            spec.fewShot() == 0 ? questionText : examples + stepByStepPrompt(questionText)));
            samples.add(new ChatProblemRun.Problem(doc, problem.answer(), question));
        }
        return new ChatProblemRun(NAME, answers, spec.fewShot(), problems.size(), samples, Gsm8kRun::grade);
    }

    private static String stepByStepPrompt(String question) {
        return "Question: " + question + "\nLet's think step by step";
    }

    /** Grades the answer in {@code line} and adds the verdict to that line. */
    static void grade(ObjectNode line) {
        String response = ChatAnswers.answer(line);
        String last = NumberAnswer.last(response).orElse("");
        boolean correct =
                NumberAnswer.same(response, line.path("doc").path("answer").asText());
        ChatAnswers.putVerdict(line, last, "last number", !last.isEmpty(), correct);
    }
}

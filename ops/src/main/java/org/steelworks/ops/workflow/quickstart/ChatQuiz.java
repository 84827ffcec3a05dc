package org.steelworks.ops.workflow.quickstart;

import java.io.IOException;
import java.util.List;
import org.steelworks.eval.inference.LanguageModel;
import org.steelworks.eval.inference.TextGenerator;
import org.steelworks.gpu.generate.Sampling;
import org.steelworks.ops.examples.QuickstartCorpus;
import org.steelworks.text.chat.ChatMessage;

/**
 * The result of asking a chat model factual questions and counting the answers that contain the expected fact.
 *
 * @param example the first correctly answered question and its answer, or the first of all if none is correct
 * @param firstCorrectQuestion the first correctly answered question; empty if there is none
 */
record ChatQuiz(int questionCount, int correct, String example, String firstCorrectQuestion) {
    private static final int ANSWER_TOKENS = 24;

    static ChatQuiz of(LanguageModel model, List<QuickstartCorpus.Question> questions) throws IOException {
        TextGenerator generator = new TextGenerator(model);
        TextGenerator.Settings settings =
                new TextGenerator.Settings(ANSWER_TOKENS, Sampling.GREEDY, generator.chatStopIds());
        int correct = 0;
        String example = "";
        String firstCorrectQuestion = "";
        for (QuickstartCorpus.Question question : questions) {
            String answer = generator
                    .chat(List.of(new ChatMessage("user", question.text())), settings, piece -> {}, () -> false)
                    .text();
            if (answer.contains(question.fact())) {
                correct++;
            }
            if (firstCorrectQuestion.isEmpty() && (correct > 0 || example.isEmpty())) {
                example = question.text() + " " + Stages.toSingleLine(answer);
                firstCorrectQuestion = correct > 0 ? question.text() : "";
            }
        }
        return new ChatQuiz(questions.size(), correct, example, firstCorrectQuestion);
    }
}

package org.steelworks.ops.serve;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Buffers all choices of a non-streaming response. */
final class BufferedAnswer implements Choice.Listener {
    private static final class ChoiceBuffer {
        private final StringBuilder text = new StringBuilder();
        private final StringBuilder reasoning = new StringBuilder();
        private final List<OutputToken> tokens = new ArrayList<>();
        private final List<AnswerFormat.ToolCall> calls = new ArrayList<>();
        private String finishReason;
    }

    private final List<ChoiceBuffer> buffers = new ArrayList<>();
    private final CompletableFuture<List<AnswerFormat.FinishedChoice>> done = new CompletableFuture<>();
    private int unfinishedChoices;

    BufferedAnswer(int choices) {
        for (int i = 0; i < choices; i++) {
            buffers.add(new ChoiceBuffer());
        }
        unfinishedChoices = choices;
    }

    /** Completes when every choice has finished. */
    CompletableFuture<List<AnswerFormat.FinishedChoice>> done() {
        return done;
    }

    @Override
    public synchronized void onText(int choice, String text, List<OutputToken> tokens) {
        buffers.get(choice).text.append(text);
        buffers.get(choice).tokens.addAll(tokens);
    }

    @Override
    public synchronized void reasoning(int choice, String text) {
        buffers.get(choice).reasoning.append(text);
    }

    @Override
    public synchronized void call(int choice, AnswerFormat.ToolCall call) {
        buffers.get(choice).calls.add(call);
    }

    @Override
    public synchronized void end(int choice, String finishReason) {
        buffers.get(choice).finishReason = finishReason;
        unfinishedChoices--;
        if (unfinishedChoices == 0) {
            done.complete(buffers.stream()
                    .map(part -> new AnswerFormat.FinishedChoice(
                            part.text.toString(),
                            part.reasoning.toString(),
                            part.tokens,
                            part.calls,
                            part.finishReason))
                    .toList());
        }
    }

    @Override
    public void fail(RuntimeException cause) {
        done.completeExceptionally(cause);
    }
}

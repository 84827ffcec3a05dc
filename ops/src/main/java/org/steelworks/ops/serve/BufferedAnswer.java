package org.steelworks.ops.serve;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Buffers all choices of a non-streaming response. */
final class BufferedAnswer implements Choice.Listener {
    private static final class Part {
        private final StringBuilder text = new StringBuilder();
        private final StringBuilder reasoning = new StringBuilder();
        private final List<OutputToken> tokens = new ArrayList<>();
        private final List<AnswerFormat.Call> calls = new ArrayList<>();
        private String reason;
    }

    private final List<Part> parts = new ArrayList<>();
    private final CompletableFuture<List<AnswerFormat.FinishedChoice>> done = new CompletableFuture<>();
    private int unfinishedChoices;

    BufferedAnswer(int choices) {
        for (int i = 0; i < choices; i++) {
            parts.add(new Part());
        }
        unfinishedChoices = choices;
    }

    /** Completes when every choice has finished. */
    CompletableFuture<List<AnswerFormat.FinishedChoice>> done() {
        return done;
    }

    @Override
    public synchronized void onText(int choice, String text, List<OutputToken> tokens) {
        parts.get(choice).text.append(text);
        parts.get(choice).tokens.addAll(tokens);
    }

    @Override
    public synchronized void reasoning(int choice, String text) {
        parts.get(choice).reasoning.append(text);
    }

    @Override
    public synchronized void call(int choice, AnswerFormat.Call call) {
        parts.get(choice).calls.add(call);
    }

    @Override
    public synchronized void end(int choice, String reason) {
        parts.get(choice).reason = reason;
        unfinishedChoices--;
        if (unfinishedChoices == 0) {
            done.complete(parts.stream()
                    .map(part -> new AnswerFormat.FinishedChoice(
                            part.text.toString(), part.reasoning.toString(), part.tokens, part.calls, part.reason))
                    .toList());
        }
    }

    @Override
    public void fail(RuntimeException cause) {
        done.completeExceptionally(cause);
    }
}

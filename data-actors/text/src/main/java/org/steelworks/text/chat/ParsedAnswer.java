package org.steelworks.text.chat;

import java.util.ArrayList;
import java.util.List;

/**
 * A whole answer in the parts that the server returns. The server runs the same scanners on each piece of a stream.
 *
 * @param reasoning the reasoning without its tags and surrounding white space
 */
public record ParsedAnswer(String reasoning, String content, List<Call> calls) {
    /** @param arguments a JSON object */
    public record Call(String name, String arguments) {}

    /**
     * @param startsInReasoning whether the prompt has opened the reasoning
     * @param isComplete whether the model has ended its turn
     */
    public static ParsedAnswer of(
            String output, ReasoningTags tags, boolean startsInReasoning, CallOptions options, boolean isComplete) {
        ReasoningScanner reasoning = new ReasoningScanner(tags, startsInReasoning, options);
        ReasoningScanner.Parts first = reasoning.accept(output);
        ReasoningScanner.Parts last = reasoning.end(isComplete);
        String thoughts = first.reasoning() + last.reasoning();
        String answer = first.answer() + last.answer();
        if (options.formats().isEmpty()) {
            return new ParsedAnswer(thoughts, answer, List.of());
        }
        StringBuilder content = new StringBuilder();
        List<Call> calls = new ArrayList<>();
        CallScanner scanner = new CallScanner(options, tags, Integer.MAX_VALUE, new CallScanner.Listener() {
            @Override
            public void text(String text) {
                content.append(text);
            }

            @Override
            public void call(String name, String arguments) {
                calls.add(new Call(name, arguments));
            }
        });
        scanner.accept(answer);
        scanner.end(isComplete);
        return new ParsedAnswer(thoughts, content.toString(), List.copyOf(calls));
    }
}

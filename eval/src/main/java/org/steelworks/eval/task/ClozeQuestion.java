package org.steelworks.eval.task;

import java.util.List;

/**
 * A question whose options are scored as text.
 *
 * @param text the context before each option
 * @param ending the text that follows each option and is scored instead of it, as in WinoGrande. Null if the options
 *     are scored.
 * @param gold the index of the correct option
 */
public record ClozeQuestion(String text, List<String> options, String ending, int gold) {
    /** A context and the continuation to score. */
    public record Request(String context, String continuation) {}

    public ClozeQuestion {
        options = List.copyOf(options);
    }

    public Request request(int option) {
        return ending == null
                ? new Request(text, " " + options.get(option))
                : new Request(text + options.get(option), " " + ending);
    }

    /** Formats the question with its answer as a few-shot example. */
    public String asExample() {
        return request(gold).context() + request(gold).continuation() + "\n\n";
    }

    /** Formats the question for display. */
    public String displayText() {
        return ending == null ? text : text + "_ " + ending;
    }
}

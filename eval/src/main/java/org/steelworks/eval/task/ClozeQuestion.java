package org.steelworks.eval.task;

import java.util.List;

/**
 * A question whose options are scored as text.
 *
 * @param text comes before each option
 * @param ending follows each option and is scored instead of it, as in WinoGrande; null where the options are scored
 * @param gold index of the correct option
 */
public record ClozeQuestion(String text, List<String> options, String ending, int gold) {
    /** What the model reads before it is scored, and what is scored. */
    public record Request(String context, String continuation) {}

    public ClozeQuestion {
        options = List.copyOf(options);
    }

    public Request request(int option) {
        return ending == null
                ? new Request(text, " " + options.get(option))
                : new Request(text + options.get(option), " " + ending);
    }

    /** As a few-shot example. */
    public String solved() {
        return request(gold).context() + request(gold).continuation() + "\n\n";
    }

    /** As people read it. */
    public String shown() {
        return ending == null ? text : text + "_ " + ending;
    }
}

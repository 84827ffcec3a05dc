package org.steelworks.ops.workflow.check;

import java.util.Set;

/**
 * What the server and the model did with one probe.
 *
 * @param own the model's greedy answer
 * @param trace the served answer in the model's own prompt
 * @param prompt how the server's prompt relates to the model's
 * @param promptDetail a sentence about the difference, or empty
 * @param sampling what the server's sampling settings did
 */
record Observation(
        Probe probe,
        ModelServer.Reply served,
        Answer own,
        Trace trace,
        Prompt prompt,
        String promptDetail,
        Set<Setting> sampling) {
    /** The server's prompt. */
    enum Prompt {
        SAME,
        /** The server tells only the length of its prompt. */
        SAME_LENGTH,
        /** The server tells neither its prompt nor its length. */
        UNKNOWN,
        EXTRA_BOS,
        MISSING_BOS,
        OTHER_THINKING,
        OTHER;

        boolean differs() {
            return this != SAME && this != SAME_LENGTH && this != UNKNOWN;
        }
    }

    /** An effect of the server's sampling settings. */
    enum Setting {
        /** Equal requests with temperature 0 got different answers. */
        VARIES,
        /** A request without penalties got another answer than one with the model's. */
        DEFAULT_PENALTY,
        /** A request without a temperature was sampled, although the model's default is greedy. */
        DEFAULT_TEMPERATURE
    }

    boolean isChat() {
        return probe.chat().isPresent();
    }

    boolean isAnswered() {
        return served.refusal().isEmpty();
    }

    /** Whether the server has put an answer into a reasoning block that the model does not write. */
    boolean hasOnlyServedReasoning() {
        return !served.answer().reasoning().isBlank() && own.reasoning().isBlank();
    }
}

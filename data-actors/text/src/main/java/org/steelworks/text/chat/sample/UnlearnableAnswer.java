package org.steelworks.text.chat.sample;

import com.fasterxml.jackson.databind.node.TextNode;
import org.steelworks.text.chat.template.value.MarkedText;

/** A template's prompt and its rendering of the answer do not fit together, so it is unknown what the model must generate. */
public final class UnlearnableAnswer extends RuntimeException {
    private static final int EXCERPT = 160;

    /**
     * @param prompt the prompt, or its end
     * @param answered the conversation with the answer, from the same position
     */
    UnlearnableAnswer(String reason, MarkedText prompt, MarkedText answered) {
        super(
                reason + ": the prompt ends with " + quoted(prompt) + ", and with the answer the template writes "
                        + quoted(answered),
                null,
                false,
                false);
    }

    private static String quoted(MarkedText text) {
        String all = text.toString();
        return TextNode.valueOf(
                        text.size() <= 2 * EXCERPT
                                ? all
                                : all.substring(0, text.offsetOf(EXCERPT)) + "…"
                                        + all.substring(text.offsetOf(text.size() - EXCERPT)))
                .toString();
    }
}

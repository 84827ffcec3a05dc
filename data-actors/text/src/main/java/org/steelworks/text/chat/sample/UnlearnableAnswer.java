package org.steelworks.text.chat.sample;

import com.fasterxml.jackson.databind.node.TextNode;
import org.steelworks.text.chat.template.value.MarkedText;

/** Thrown if a chat template's rendering of an assistant turn cannot be split into a prompt and a training target. */
public final class UnlearnableAnswer extends RuntimeException {
    private static final int EXCERPT = 160;

    /**
     * @param prompt the generation prompt, or a suffix of it
     * @param answered the rendering that includes the assistant turn, starting at the same offset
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

package org.steelworks.ops.workflow.check;

import java.util.List;
import java.util.stream.Collectors;
import org.steelworks.text.chat.ToolCall;

/**
 * An answer in the parts of OpenAI's API.
 *
 * @param stopped whether it ended before its limit of tokens
 */
record Answer(String reasoning, String content, List<ToolCall> calls, boolean stopped) {
    /** Returns a short form for one line of a terminal. */
    String excerpt() {
        String text = (reasoning.isBlank() ? "" : "(reasoning: " + reasoning.strip() + ") ")
                + content.strip()
                + calls.stream().map(call -> call.name() + call.arguments()).collect(Collectors.joining(" "));
        return Excerpt.of(text);
    }
}

package org.steelworks.ops.serve;

import java.util.List;
import java.util.UUID;
import org.steelworks.text.chat.CallFormat;
import org.steelworks.text.chat.CallOptions;
import org.steelworks.text.chat.CallScanner;
import org.steelworks.text.chat.ReasoningTags;

/** Extracts tool calls from a choice's text, and forwards the calls and the remaining text to a downstream listener. */
final class ToolCallExtractor implements Choice.Listener, CallScanner.Listener {
    private final int choiceIndex;
    private final Choice.Listener downstream;
    private final CallScanner scanner;
    private final String callFinishReason;
    /**
     * Whether the chat template renders call IDs. Mistral's templates do, and require exactly nine letters or digits.
     */
    private final boolean shortIds;
    /** Tokens whose logprobs have not been forwarded yet. */
    private List<OutputToken> tokens = List.of();

    ToolCallExtractor(
            int choiceIndex, ToolOptions tools, CallOptions calls, ReasoningTags tags, Choice.Listener downstream) {
        this.choiceIndex = choiceIndex;
        this.downstream = downstream;
        this.scanner = new CallScanner(calls, tags, tools.parallel() ? Integer.MAX_VALUE : 1, this);
        this.shortIds = calls.formats().get(0).text().contains(CallFormat.ID_PLACEHOLDER);
        this.callFinishReason = tools.legacy() ? "function_call" : "tool_calls";
    }

    @Override
    public void onText(int choice, String text, List<OutputToken> newTokens) {
        tokens = newTokens;
        scanner.accept(text);
        if (!tokens.isEmpty()) {
            text("");
        }
    }

    @Override
    public void inlineReasoning(int choice, String text, List<OutputToken> newTokens) {
        downstream.onText(choice, text, newTokens);
    }

    @Override
    public void text(String text) {
        downstream.onText(choiceIndex, text, tokens);
        tokens = List.of();
    }

    @Override
    public void call(String name, String arguments) {
        String random = UUID.randomUUID().toString().replace("-", "");
        String id = shortIds ? random.substring(0, CallFormat.ID_PLACEHOLDER.length()) : "call_" + random;
        call(choiceIndex, new AnswerFormat.ToolCall(scanner.callCount() - 1, id, name, arguments));
    }

    @Override
    public void reasoning(int choice, String text) {
        downstream.reasoning(choice, text);
    }

    @Override
    public void call(int choice, AnswerFormat.ToolCall call) {
        downstream.call(choice, call);
    }

    @Override
    public boolean wantsMore() {
        return !scanner.reachedMaxCalls();
    }

    @Override
    public void end(int choice, String finishReason) {
        scanner.end(finishReason.equals("stop"));
        downstream.end(
                choice,
                scanner.reachedMaxCalls() || (scanner.callCount() > 0 && finishReason.equals("stop"))
                        ? callFinishReason
                        : finishReason);
    }

    @Override
    public void fail(RuntimeException cause) {
        downstream.fail(cause);
    }
}

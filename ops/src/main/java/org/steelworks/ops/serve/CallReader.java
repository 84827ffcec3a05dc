package org.steelworks.ops.serve;

import java.util.List;
import java.util.UUID;
import org.steelworks.text.chat.CallFormat;
import org.steelworks.text.chat.CallScanner;

/** Takes the tool calls out of the text of one answer, on its way to the reader. */
final class CallReader implements Choice.Reader, CallScanner.Listener {
    private final int number;
    private final Choice.Reader reader;
    private final CallScanner scanner;
    private final String reason;
    /** Tokens whose probabilities are still to be passed on. */
    private List<WrittenToken> tokens = List.of();

    CallReader(int number, ToolOptions tools, CallFormat format, Choice.Reader reader) {
        this.number = number;
        this.reader = reader;
        this.scanner =
                new CallScanner(format, tools.callable().keySet(), tools.parallel() ? Integer.MAX_VALUE : 1, this);
        this.reason = tools.legacy() ? "function_call" : "tool_calls";
    }

    @Override
    public void grow(int choice, String text, List<WrittenToken> begun) {
        tokens = begun;
        scanner.accept(text);
        if (!tokens.isEmpty()) {
            text("");
        }
    }

    @Override
    public void text(String text) {
        reader.grow(number, text, tokens);
        tokens = List.of();
    }

    @Override
    public void call(String name, String arguments) {
        String id = "call_" + UUID.randomUUID().toString().replace("-", "");
        call(number, new AnswerFormat.Call(scanner.calls() - 1, id, name, arguments));
    }

    @Override
    public void call(int choice, AnswerFormat.Call call) {
        reader.call(choice, call);
    }

    @Override
    public boolean wantsMore() {
        return !scanner.isFull();
    }

    @Override
    public void end(int choice, String why) {
        scanner.end();
        reader.end(choice, scanner.isFull() || (scanner.calls() > 0 && why.equals("stop")) ? reason : why);
    }

    @Override
    public void fail(RuntimeException cause) {
        reader.fail(cause);
    }
}

package org.steelworks.text.chat;

import com.fasterxml.jackson.databind.node.TextNode;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/**
 * Describes a chat template's support for tool definitions, tool calls and tool results. Whatever the template would
 * drop or reject is inlined as message text instead. Immutable and thread-safe.
 */
public final class ToolSupport {
    private final boolean rendersTools;
    private final boolean rendersCalls;
    private final boolean rendersResults;
    private final boolean needsStringArguments;
    private final boolean needsResultNames;
    private final boolean endsCallsWithResultTag;
    private final Set<CallIdRewriter.Kind> rejectedIdKinds = EnumSet.noneOf(CallIdRewriter.Kind.class);
    private final List<CallFormat> formats = new ArrayList<>();

    private ToolSupport(ToolProbe probe, MessageLayout.Calls calls) {
        ToolCall asObject = CallFormat.PROBE;
        ToolCall asString = withStringArguments(asObject);
        needsStringArguments =
                (!probe.renders(asObject) || probe.rendersAsPython(asObject)) && probe.rendersAsJson(asString);
        ToolCall call = needsStringArguments ? asString : asObject;
        rendersTools = probe.rendersTools();
        rendersCalls = probe.renders(call);
        endsCallsWithResultTag = probe.endsWithResultTag(call);
        rendersResults = probe.rendersResult(precedingCalls(call), call.id(), call.name());
        needsResultNames = rendersResults && !probe.rendersResult(precedingCalls(call), call.id(), "");
        for (CallIdRewriter.Kind kind : CallIdRewriter.Kind.values()) {
            ToolCall other = new ToolCall(call.name(), call.arguments(), kind.example);
            if (rendersResults
                    ? !probe.rendersResult(precedingCalls(other), other.id(), other.name())
                    : rendersCalls && !probe.renders(other)) {
                rejectedIdKinds.add(kind);
            }
        }
        if (rendersCalls && probe.pairsByHiddenIds(call)) {
            rejectedIdKinds.add(CallIdRewriter.Kind.MISSING);
        }
        if (!rendersCalls) {
            add(CallFormat.PLAIN);
            probe.formatWithNullContent(asString)
                    .or(() -> probe.formatWithNullContent(asObject))
                    .ifPresent(this::add);
            return;
        }
        probe.format(call).ifPresent(this::add);
        if (calls == MessageLayout.Calls.JSON_LIST) {
            // No template shows these models the list, and they also write a single call without it.
            CallFormat.of(calls.open + ToolText.json(asObject.json()) + calls.close)
                    .ifPresent(formats::add);
        }
        if (!rendersTools && !formats.isEmpty()) {
            // The inlined tool definitions (see ToolText) instruct the model to use this format.
            add(CallFormat.PLAIN);
        } else if (formats.isEmpty() && !probe.rendersWithoutIdOrTools(asObject)) {
            // Clients of such models rely on forced tool calls, which constrained decoding can produce in this format.
            add(CallFormat.PLAIN);
        }
    }

    public static ToolSupport of(ModelTemplate template) {
        return new ToolSupport(new ToolProbe(template), template.layout().calls());
    }

    private List<ToolCall> precedingCalls(ToolCall call) {
        return rendersCalls ? List.of(call) : List.of();
    }

    private void add(CallFormat format) {
        if (formats.stream().noneMatch(known -> known.marker().equals(format.marker()))) {
            formats.add(format);
        }
        if (format.marker().isEmpty()) {
            formats.add(format.withPythonTagPrefix());
        }
    }

    /** Whether the template renders the definitions of tools. */
    public boolean rendersTools() {
        return rendersTools;
    }

    boolean rendersCalls() {
        return rendersCalls;
    }

    boolean rendersResults() {
        return rendersResults;
    }

    boolean endsCallsWithResultTag() {
        return endsCallsWithResultTag;
    }

    /** All formats in which the model may write calls, starting with that of the conversation's earlier calls. */
    public List<CallFormat> formats() {
        return List.copyOf(formats);
    }

    /**
     * Rewrites a request for the template. Converts call IDs and arguments to the form that it requires, and inlines
     * unsupported tool definitions, calls and results as message text. Later messages never change earlier ones, except
     * that consecutive tool results may be merged into one message.
     */
    public ChatRequest adapt(ChatRequest request) {
        List<ChatMessage> messages = new ArrayList<>();
        CallIdRewriter ids = new CallIdRewriter(rejectedIdKinds, needsResultNames);
        boolean afterResult = false;
        for (ChatMessage message : request.messages()) {
            boolean inlineResult = !rendersResults && message.role().equals("tool");
            if (inlineResult) {
                // Merge consecutive results, because templates without a tool role often require alternating user and
                // assistant turns.
                String previousResults =
                        afterResult ? messages.remove(messages.size() - 1).content() + "\n" : "";
                messages.add(new ChatMessage(
                        "user", previousResults + "<tool_response>\n" + message.content() + "\n</tool_response>"));
            } else {
                messages.add(adaptCalls(ids.rewrite(message)));
            }
            afterResult = inlineResult;
        }
        if (rendersTools || request.tools() == null || messages.isEmpty()) {
            return new ChatRequest(messages, request.tools(), request.options());
        }
        ChatMessage first = messages.get(0);
        messages.set(
                0,
                first.role().equals("system")
                        ? ToolText.appendTo(first, request.tools())
                        : first.withContent(ToolText.of(request.tools()) + "\n\n" + first.content()));
        return new ChatRequest(messages, null, request.options());
    }

    private ChatMessage adaptCalls(ChatMessage message) {
        if (message.calls().isEmpty() || (rendersCalls && !needsStringArguments)) {
            return message;
        }
        return message.with()
                .content(rendersCalls ? message.content() : message.text())
                .calls(
                        rendersCalls
                                ? message.calls().stream()
                                        .map(ToolSupport::withStringArguments)
                                        .toList()
                                : List.of())
                .build();
    }

    static ToolCall withStringArguments(ToolCall call) {
        return call.arguments().isTextual()
                ? call
                : new ToolCall(call.name(), TextNode.valueOf(ToolText.json(call.arguments())), call.id());
    }
}

package org.steelworks.text.chat;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Rewrites the tool call IDs in a conversation that the chat template would reject, and keeps each tool result linked
 * to its call. A message's new IDs never depend on later messages.
 */
final class CallIdRewriter {
    /** The kinds of ids that templates distinguish. */
    enum Kind {
        MISSING("", ""),
        NINE_ALPHANUMERIC("[A-Za-z0-9]{9}", CallFormat.ID_PLACEHOLDER),
        SHORT(".{1,8}", "call_1"),
        NINE(".{9}", "call_0001"),
        LONG(".*", "call_0123456789abcdef");

        final String example;
        private final Pattern pattern;

        Kind(String pattern, String example) {
            this.pattern = Pattern.compile(pattern, Pattern.DOTALL);
            this.example = example;
        }

        static Kind of(String id) {
            return Stream.of(values())
                    .filter(kind -> kind.pattern.matcher(id).matches())
                    .findFirst()
                    .orElseThrow();
        }
    }

    private static final class Pending {
        private final ToolCall call;
        private boolean isAnswered;

        Pending(ToolCall call) {
            this.call = call;
        }
    }

    /** Identifies the call that a tool result answers. An empty field matches any call. */
    private record Key(String id, String name) {}

    private static final Key ANY = new Key("", "");

    private final Set<Kind> rejectedKinds;
    private final boolean needsNames;
    private final Set<String> usedIds = new HashSet<>();
    private final Map<String, ToolCall> byOriginalId = new HashMap<>();
    /** The calls of the latest assistant turn, in order. */
    private Map<Key, Deque<Pending>> pending = new HashMap<>();

    private boolean previousMessageHadCalls;
    private int idCounter;

    /**
     * @param rejectedKinds the ID formats that the template rejects
     * @param needsNames whether the template requires a function name in each tool result
     */
    CallIdRewriter(Set<Kind> rejectedKinds, boolean needsNames) {
        this.rejectedKinds = rejectedKinds;
        this.needsNames = needsNames;
    }

    /** Adapts the next message of the conversation. */
    ChatMessage rewrite(ChatMessage message) {
        if (rejectedKinds.isEmpty() && !needsNames) {
            return message;
        }
        if (!previousMessageHadCalls && !message.calls().isEmpty()) {
            pending = new HashMap<>();
        }
        previousMessageHadCalls = !message.calls().isEmpty();
        List<ToolCall> calls = message.calls().stream().map(this::call).toList();
        String id = message.callId();
        String name = message.name();
        if (message.role().equals("tool")) {
            ToolCall call = findMatchingCall(message);
            if (rejectedKinds.contains(Kind.of(id))) {
                id = call == null ? toValidId(id) : call.id();
            }
            if (needsNames && name.isEmpty() && call != null) {
                name = call.name();
            }
        }
        return new ChatMessage(
                message.role(), message.content(), calls, message.reasoning(), id, name, message.response());
    }

    private ToolCall call(ToolCall original) {
        ToolCall call = new ToolCall(original.name(), original.arguments(), toValidId(original.id()));
        Pending entry = new Pending(call);
        for (Key key : List.of(ANY, new Key(original.id(), ""), new Key("", original.name()))) {
            pending.computeIfAbsent(key, absent -> new ArrayDeque<>()).add(entry);
        }
        if (!original.id().isEmpty()) {
            byOriginalId.put(original.id(), call);
        }
        return call;
    }

    /**
     * Finds the call that a tool result belongs to, matching by ID, then by function name, then by order. Returns null
     * if there is none.
     */
    private ToolCall findMatchingCall(ChatMessage result) {
        ToolCall matchById = byOriginalId.get(result.callId());
        for (Key key :
                matchById == null ? List.of(new Key("", result.name()), ANY) : List.of(new Key(result.callId(), ""))) {
            Deque<Pending> calls = pending.get(key);
            while (calls != null && !calls.isEmpty()) {
                Pending first = calls.remove();
                if (!first.isAnswered) {
                    first.isAnswered = true;
                    return first.call;
                }
            }
        }
        return matchById;
    }

    private String toValidId(String id) {
        if (!rejectedKinds.contains(Kind.of(id))) {
            idCounter++;
            usedIds.add(id);
            return id;
        }
        String generatedId;
        do {
            String digits = String.format(Locale.ROOT, "%05d", ++idCounter);
            generatedId = "call".substring(0, CallFormat.ID_PLACEHOLDER.length() - digits.length()) + digits;
        } while (usedIds.contains(generatedId));
        return generatedId;
    }
}

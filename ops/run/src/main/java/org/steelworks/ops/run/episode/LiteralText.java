package org.steelworks.ops.run.episode;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.steelworks.text.chat.Reasoning;
import org.steelworks.text.chat.template.value.MarkedText;
import org.steelworks.text.tokens.Tokenizer;

/**
 * Keeps the special tokens and tags in an environment's text from becoming tokens. A marker breaks each one before the
 * chat template sees it, and is removed from the rendered text. The marks of messages cannot do that, because a message
 * may join such text with a row's prompt or with real tags.
 */
final class LiteralText {
    /** Digits pass every filter of a template unchanged. No end of this text is also its start. */
    private static final String MARKER = "9081726354453627180";

    private final Pattern tokenStart;

    LiteralText(Tokenizer tokenizer) {
        // Other added tokens are words or white space, which the model expects as tokens.
        Stream<String> tags =
                tokenizer.specialTokens().nonSpecialAdded().stream().filter(token -> token.matches("(?s)<.+>|\\[.+]"));
        List<String> tokens = Stream.of(
                        tokenizer.specialTokens().byText().keySet().stream(),
                        tags,
                        Stream.of(Reasoning.OPEN, Reasoning.CLOSE, MARKER))
                .flatMap(Function.identity())
                .filter(token -> !token.isEmpty())
                .toList();
        // The first lookahead rejects most positions quickly, even with thousands of tokens.
        tokenStart = Pattern.compile(
                tokens.stream()
                                .map(token -> "\\x{" + Integer.toHexString(token.codePointAt(0)) + "}")
                                .distinct()
                                .collect(Collectors.joining("", "(?=[", "])"))
                        + tokens.stream().map(Pattern::quote).collect(Collectors.joining("|", "(?=", ").")),
                Pattern.DOTALL);
    }

    /** Returns a text in which each unpaired surrogate is U+FFFD, because no tokenizer accepts one. */
    static String valid(String text) {
        return text.replaceAll("\\p{Cs}", "\uFFFD");
    }

    String protect(String text) {
        return tokenStart.matcher(valid(text)).replaceAll("$0" + MARKER);
    }

    /** Protects all strings and keys of a value. */
    JsonNode protect(JsonNode value) {
        if (value.isObject()) {
            ObjectNode copy = JsonNodeFactory.instance.objectNode();
            value.properties().forEach(field -> copy.set(protect(field.getKey()), protect(field.getValue())));
            return copy;
        }
        if (value.isArray()) {
            ArrayNode copy = JsonNodeFactory.instance.arrayNode();
            value.forEach(element -> copy.add(protect(element)));
            return copy;
        }
        return value.isTextual() ? TextNode.valueOf(protect(value.textValue())) : value;
    }

    /** Removes the markers from a rendered text, and marks the broken tokens as literal. */
    static MarkedText restore(MarkedText rendered) {
        String text = rendered.toString();
        List<MarkedText> pieces = new ArrayList<>();
        int from = 0;
        for (int at = text.indexOf(MARKER, 1); at >= 0; at = text.indexOf(MARKER, from + 1)) {
            pieces.add(rendered.substring(from, at - 1));
            pieces.add(MarkedText.of(text.substring(at - 1, at), MarkedText.LITERAL));
            from = at + MARKER.length();
        }
        pieces.add(rendered.from(from));
        return MarkedText.concat(pieces);
    }
}

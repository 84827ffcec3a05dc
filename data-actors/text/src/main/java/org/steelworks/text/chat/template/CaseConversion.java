package org.steelworks.text.chat.template;

import java.util.Locale;
import java.util.function.IntFunction;
import java.util.function.UnaryOperator;
import org.steelworks.text.chat.template.value.MarkedText;
import org.steelworks.text.chat.template.value.RenderContext;
import org.steelworks.text.chat.template.value.TextBuilder;

/** Case conversions that preserve the per-character source marks of a {@link MarkedText}. */
final class CaseConversion {
    private CaseConversion() {}

    static MarkedText upper(RenderContext context, MarkedText text) {
        return mapString(context, text, string -> string.toUpperCase(Locale.ROOT));
    }

    static MarkedText lower(RenderContext context, MarkedText text) {
        return mapString(context, text, string -> string.toLowerCase(Locale.ROOT));
    }

    /**
     * Converts the whole string at once, because case mapping can depend on context. Falls back to single code points
     * if the length changes.
     */
    private static MarkedText mapString(RenderContext context, MarkedText text, UnaryOperator<String> mapping) {
        context.charge(text.length());
        String changed = mapping.apply(text.toString());
        return changed.length() == text.length()
                ? new MarkedText(changed, text.marks())
                : mapCodePoints(context, text, c -> mapping.apply(Character.toString(c)));
    }

    private static MarkedText mapCodePoints(RenderContext context, MarkedText text, IntFunction<String> mapping) {
        TextBuilder out = new TextBuilder(context);
        String string = text.toString();
        for (int offset = 0; offset < string.length(); ) {
            int c = string.codePointAt(offset);
            out.add(mapping.apply(c), text, offset);
            offset += Character.charCount(c);
        }
        return out.build();
    }

    static MarkedText capitalized(RenderContext context, MarkedText text) {
        if (text.length() == 0) {
            return text;
        }
        int second = text.offsetOf(1);
        return new TextBuilder(context)
                .add(mapCodePoints(
                        context, text.substring(0, second), c -> Character.toString(Character.toTitleCase(c))))
                .add(lower(context, text.substring(second, text.length())))
                .build();
    }

    /** Capitalizes each letter that does not follow a cased letter, and lowercases the rest. */
    static MarkedText title(RenderContext context, MarkedText text) {
        boolean[] inWord = {false};
        return mapCodePoints(context, text, c -> {
            int changed = inWord[0] ? Character.toLowerCase(c) : Character.toTitleCase(c);
            inWord[0] = Character.isUpperCase(c) || Character.isLowerCase(c) || Character.isTitleCase(c);
            return Character.toString(changed);
        });
    }
}

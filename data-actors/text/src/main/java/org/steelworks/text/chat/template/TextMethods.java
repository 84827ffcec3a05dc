package org.steelworks.text.chat.template;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntPredicate;
import org.steelworks.text.PythonCharacters;
import org.steelworks.text.chat.template.value.Arguments;
import org.steelworks.text.chat.template.value.Callable;
import org.steelworks.text.chat.template.value.MarkedText;
import org.steelworks.text.chat.template.value.RenderContext;
import org.steelworks.text.chat.template.value.TextBuilder;
import org.steelworks.text.chat.template.value.Tuple;
import org.steelworks.text.chat.template.value.Undefined;
import org.steelworks.text.chat.template.value.Values;

/** Python's string methods. */
final class TextMethods {
    private interface Method {
        Object of(RenderContext run, MarkedText text, Arguments arguments);
    }

    /** The Python string methods that are not implemented. */
    private static final Set<String> UNSUPPORTED = Set.of(
            "casefold",
            "center",
            "encode",
            "expandtabs",
            "format",
            "format_map",
            "isidentifier",
            "isprintable",
            "istitle",
            "ljust",
            "maketrans",
            "rjust",
            "swapcase",
            "translate",
            "zfill");

    private static final Map<String, Method> METHODS = Map.ofEntries(
            Map.entry("strip", (run, text, args) -> strip(run, text, args, true, true)),
            Map.entry("lstrip", (run, text, args) -> strip(run, text, args, true, false)),
            Map.entry("rstrip", (run, text, args) -> strip(run, text, args, false, true)),
            Map.entry("split", (run, text, args) -> split(run, text, args, false)),
            Map.entry("rsplit", (run, text, args) -> split(run, text, args, true)),
            Map.entry("splitlines", (run, text, args) -> {
                Object[] values = args.of(run, "splitlines", "keepends");
                return List.copyOf(TextSplitting.lines(text, Values.isTrue(values[0])));
            }),
            Map.entry("partition", (run, text, args) -> partition(run, text, args, false)),
            Map.entry("rpartition", (run, text, args) -> partition(run, text, args, true)),
            Map.entry("startswith", (run, text, args) -> hasAffix(run, text, args, true)),
            Map.entry("endswith", (run, text, args) -> hasAffix(run, text, args, false)),
            Map.entry("removeprefix", (run, text, args) -> {
                String part = singleArg(run, args).toString();
                return text.toString().startsWith(part) ? text.substring(part.length(), text.length()) : text;
            }),
            Map.entry("removesuffix", (run, text, args) -> {
                String part = singleArg(run, args).toString();
                return text.toString().endsWith(part) ? text.substring(0, text.length() - part.length()) : text;
            }),
            Map.entry("replace", (run, text, args) -> {
                Object[] values = args.of(run, "replace", "old", "new", "count");
                return replace(run, text, values);
            }),
            Map.entry("join", (run, text, args) -> join(run, Values.list(run, args.of(run, "join", "list")[0]), text)),
            Map.entry("find", (run, text, args) -> find(text, singleArg(run, args), false)),
            Map.entry("rfind", (run, text, args) -> find(text, singleArg(run, args), true)),
            Map.entry("index", (run, text, args) -> requireFound(run, find(text, singleArg(run, args), false))),
            Map.entry("rindex", (run, text, args) -> requireFound(run, find(text, singleArg(run, args), true))),
            Map.entry("count", (run, text, args) -> {
                String part = singleArg(run, args).toString();
                return part.isEmpty()
                        ? text.size() + 1L
                        : TextSplitting.split(text, part, Integer.MAX_VALUE).size() - 1L;
            }),
            Map.entry("upper", (run, text, args) -> CaseConversion.upper(run, requireNoArgs(run, text, args))),
            Map.entry("lower", (run, text, args) -> CaseConversion.lower(run, requireNoArgs(run, text, args))),
            Map.entry("title", (run, text, args) -> CaseConversion.title(run, requireNoArgs(run, text, args))),
            Map.entry(
                    "capitalize", (run, text, args) -> CaseConversion.capitalized(run, requireNoArgs(run, text, args))),
            Map.entry("isupper", (run, text, args) -> {
                String all = requireNoArgs(run, text, args).toString();
                return all.codePoints().anyMatch(Character::isUpperCase)
                        && all.codePoints().noneMatch(Character::isLowerCase);
            }),
            Map.entry("islower", (run, text, args) -> {
                String all = requireNoArgs(run, text, args).toString();
                return all.codePoints().anyMatch(Character::isLowerCase)
                        && all.codePoints().noneMatch(Character::isUpperCase);
            }),
            Map.entry("isalpha", (run, text, args) -> allMatch(requireNoArgs(run, text, args), Character::isLetter)),
            Map.entry(
                    "isalnum",
                    (run, text, args) -> allMatch(requireNoArgs(run, text, args), Character::isLetterOrDigit)),
            Map.entry("isdigit", (run, text, args) -> allMatch(requireNoArgs(run, text, args), Character::isDigit)),
            Map.entry("isdecimal", (run, text, args) -> allMatch(requireNoArgs(run, text, args), Character::isDigit)),
            Map.entry("isnumeric", (run, text, args) -> allMatch(requireNoArgs(run, text, args), Character::isDigit)),
            Map.entry(
                    "isspace",
                    (run, text, args) -> allMatch(requireNoArgs(run, text, args), PythonCharacters::isSpace)),
            Map.entry("isascii", (run, text, args) -> requireNoArgs(run, text, args)
                    .toString()
                    .codePoints()
                    .allMatch(c -> c < 128)));

    private TextMethods() {}

    /** Returns the bound method, or null if strings have no such method. */
    static Callable named(MarkedText text, String name) {
        if (UNSUPPORTED.contains(name)) {
            return (run, args) -> {
                throw run.unsupported("the method ." + name + "() of a text");
            };
        }
        Method method = METHODS.get(name);
        return method == null
                ? null
                : (run, args) -> {
                    run.spend(text.length());
                    return method.of(run, text, args);
                };
    }

    private static MarkedText requireNoArgs(RenderContext run, MarkedText text, Arguments args) {
        args.of(run, "the method");
        return text;
    }

    private static MarkedText singleArg(RenderContext run, Arguments args) {
        return Values.text(run, args.of(run, "the method", "text")[0]);
    }

    private static boolean allMatch(MarkedText text, IntPredicate kind) {
        return text.length() > 0 && text.toString().codePoints().allMatch(kind);
    }

    private static boolean isGiven(Object value) {
        return value != null && !(value instanceof Undefined);
    }

    static MarkedText strip(RenderContext run, MarkedText text, Arguments args, boolean left, boolean right) {
        Object characters = args.of(run, "strip", "chars")[0];
        return TextSplitting.strip(
                text, isGiven(characters) ? Values.text(run, characters).toString() : null, left, right);
    }

    private static List<Object> split(RenderContext run, MarkedText text, Arguments args, boolean fromRight) {
        Object[] values = args.of(run, "split", "sep", "maxsplit");
        int maxCount = isGiven(values[1]) ? Values.toInt(run, values[1]) : -1;
        int maxSplits = maxCount < 0 ? Integer.MAX_VALUE : maxCount;
        if (!isGiven(values[0])) {
            if (fromRight && maxCount >= 0) {
                throw run.unsupported("a .rsplit() at white space with a number of cuts");
            }
            return TextSplitting.words(text, maxSplits);
        }
        String separator = separator(run, values[0]);
        return fromRight
                ? TextSplitting.splitRight(text, separator, maxSplits)
                : TextSplitting.split(text, separator, maxSplits);
    }

    private static String separator(RenderContext run, Object value) {
        String separator = Values.text(run, value).toString();
        if (separator.isEmpty()) {
            throw run.failure("it splits a string at an empty separator");
        }
        return separator;
    }

    private static Tuple partition(RenderContext run, MarkedText text, Arguments args, boolean fromRight) {
        MarkedText middle = singleArg(run, args);
        String separator = separator(run, middle);
        List<Object> parts =
                fromRight ? TextSplitting.splitRight(text, separator, 1) : TextSplitting.split(text, separator, 1);
        MarkedText empty = MarkedText.of("");
        if (parts.size() == 2) {
            int at = ((MarkedText) parts.get(0)).length();
            return new Tuple(List.of(parts.get(0), text.substring(at, at + separator.length()), parts.get(1)));
        }
        return new Tuple(fromRight ? List.of(empty, empty, text) : List.of(text, empty, empty));
    }

    private static boolean hasAffix(RenderContext run, MarkedText text, Arguments args, boolean atStart) {
        Object part = args.of(run, "the method", "text")[0];
        List<?> parts = part instanceof Tuple tuple ? tuple : Collections.singletonList(part);
        return parts.stream()
                .map(affix -> Values.text(run, affix).toString())
                .anyMatch(affix -> atStart
                        ? text.toString().startsWith(affix)
                        : text.toString().endsWith(affix));
    }

    static MarkedText replace(RenderContext run, MarkedText text, Object... values) {
        String old = Values.text(run, values[0]).toString();
        MarkedText replacement = Values.text(run, values[1]);
        int maxCount = isGiven(values[2]) ? Values.toInt(run, values[2]) : -1;
        if (old.isEmpty()) {
            throw run.unsupported("a replacement of an empty text");
        }
        return join(run, TextSplitting.split(text, old, maxCount < 0 ? Integer.MAX_VALUE : maxCount), replacement);
    }

    static MarkedText join(RenderContext run, List<?> parts, MarkedText delimiter) {
        TextBuilder out = new TextBuilder(run);
        for (int i = 0; i < parts.size(); i++) {
            if (i > 0) {
                out.add(delimiter);
            }
            out.add(Values.text(run, parts.get(i)));
        }
        return out.build();
    }

    private static long find(MarkedText text, MarkedText part, boolean last) {
        String all = text.toString();
        int at = last ? all.lastIndexOf(part.toString()) : all.indexOf(part.toString());
        return at < 0 ? -1 : all.codePointCount(0, at);
    }

    private static long requireFound(RenderContext run, long index) {
        if (index < 0) {
            throw run.failure("it asks for the index of a substring that is not in the string");
        }
        return index;
    }
}

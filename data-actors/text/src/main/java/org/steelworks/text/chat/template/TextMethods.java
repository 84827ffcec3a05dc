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
import org.steelworks.text.chat.template.value.Run;
import org.steelworks.text.chat.template.value.TextBuilder;
import org.steelworks.text.chat.template.value.Tuple;
import org.steelworks.text.chat.template.value.Undefined;
import org.steelworks.text.chat.template.value.Values;

/** Python's string methods. */
final class TextMethods {
    private interface Method {
        Object of(Run run, MarkedText text, Arguments arguments);
    }

    /** The Python string methods that are not implemented. */
    private static final Set<String> UNKNOWN = Set.of(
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

    private static final Map<String, Method> KNOWN = Map.ofEntries(
            Map.entry("strip", (run, text, given) -> strip(run, text, given, true, true)),
            Map.entry("lstrip", (run, text, given) -> strip(run, text, given, true, false)),
            Map.entry("rstrip", (run, text, given) -> strip(run, text, given, false, true)),
            Map.entry("split", (run, text, given) -> split(run, text, given, false)),
            Map.entry("rsplit", (run, text, given) -> split(run, text, given, true)),
            Map.entry("splitlines", (run, text, given) -> {
                Object[] values = given.of(run, "splitlines", "keepends");
                return List.copyOf(Cut.lines(text, Values.isTrue(values[0])));
            }),
            Map.entry("partition", (run, text, given) -> partition(run, text, given, false)),
            Map.entry("rpartition", (run, text, given) -> partition(run, text, given, true)),
            Map.entry("startswith", (run, text, given) -> touches(run, text, given, true)),
            Map.entry("endswith", (run, text, given) -> touches(run, text, given, false)),
            Map.entry("removeprefix", (run, text, given) -> {
                String part = one(run, given).toString();
                return text.toString().startsWith(part) ? text.cut(part.length(), text.length()) : text;
            }),
            Map.entry("removesuffix", (run, text, given) -> {
                String part = one(run, given).toString();
                return text.toString().endsWith(part) ? text.cut(0, text.length() - part.length()) : text;
            }),
            Map.entry("replace", (run, text, given) -> {
                Object[] values = given.of(run, "replace", "old", "new", "count");
                return replace(run, text, values);
            }),
            Map.entry(
                    "join", (run, text, given) -> join(run, Values.list(run, given.of(run, "join", "list")[0]), text)),
            Map.entry("find", (run, text, given) -> find(text, one(run, given), false)),
            Map.entry("rfind", (run, text, given) -> find(text, one(run, given), true)),
            Map.entry("index", (run, text, given) -> found(run, find(text, one(run, given), false))),
            Map.entry("rindex", (run, text, given) -> found(run, find(text, one(run, given), true))),
            Map.entry("count", (run, text, given) -> {
                String part = one(run, given).toString();
                return part.isEmpty()
                        ? text.size() + 1L
                        : Cut.split(text, part, Integer.MAX_VALUE).size() - 1L;
            }),
            Map.entry("upper", (run, text, given) -> Letters.upper(run, none(run, text, given))),
            Map.entry("lower", (run, text, given) -> Letters.lower(run, none(run, text, given))),
            Map.entry("title", (run, text, given) -> Letters.title(run, none(run, text, given))),
            Map.entry("capitalize", (run, text, given) -> Letters.capitalized(run, none(run, text, given))),
            Map.entry("isupper", (run, text, given) -> {
                String all = none(run, text, given).toString();
                return all.codePoints().anyMatch(Character::isUpperCase)
                        && all.codePoints().noneMatch(Character::isLowerCase);
            }),
            Map.entry("islower", (run, text, given) -> {
                String all = none(run, text, given).toString();
                return all.codePoints().anyMatch(Character::isLowerCase)
                        && all.codePoints().noneMatch(Character::isUpperCase);
            }),
            Map.entry("isalpha", (run, text, given) -> isAll(none(run, text, given), Character::isLetter)),
            Map.entry("isalnum", (run, text, given) -> isAll(none(run, text, given), Character::isLetterOrDigit)),
            Map.entry("isdigit", (run, text, given) -> isAll(none(run, text, given), Character::isDigit)),
            Map.entry("isdecimal", (run, text, given) -> isAll(none(run, text, given), Character::isDigit)),
            Map.entry("isnumeric", (run, text, given) -> isAll(none(run, text, given), Character::isDigit)),
            Map.entry("isspace", (run, text, given) -> isAll(none(run, text, given), PythonCharacters::isSpace)),
            Map.entry(
                    "isascii",
                    (run, text, given) ->
                            none(run, text, given).toString().codePoints().allMatch(c -> c < 128)));

    private TextMethods() {}

    /** Returns the bound method, or null if strings have no such method. */
    static Callable named(MarkedText text, String name) {
        if (UNKNOWN.contains(name)) {
            return (run, given) -> {
                throw run.unknown("the method ." + name + "() of a text");
            };
        }
        Method method = KNOWN.get(name);
        return method == null
                ? null
                : (run, given) -> {
                    run.spend(text.length());
                    return method.of(run, text, given);
                };
    }

    private static MarkedText none(Run run, MarkedText text, Arguments given) {
        given.of(run, "the method");
        return text;
    }

    private static MarkedText one(Run run, Arguments given) {
        return Values.text(run, given.of(run, "the method", "text")[0]);
    }

    private static boolean isAll(MarkedText text, IntPredicate kind) {
        return text.length() > 0 && text.toString().codePoints().allMatch(kind);
    }

    private static boolean isGiven(Object value) {
        return value != null && !(value instanceof Undefined);
    }

    static MarkedText strip(Run run, MarkedText text, Arguments given, boolean left, boolean right) {
        Object characters = given.of(run, "strip", "chars")[0];
        return Cut.strip(
                text, isGiven(characters) ? Values.text(run, characters).toString() : null, left, right);
    }

    private static List<Object> split(Run run, MarkedText text, Arguments given, boolean fromRight) {
        Object[] values = given.of(run, "split", "sep", "maxsplit");
        int most = isGiven(values[1]) ? Values.count(run, values[1]) : -1;
        int cuts = most < 0 ? Integer.MAX_VALUE : most;
        if (!isGiven(values[0])) {
            if (fromRight && most >= 0) {
                throw run.unknown("a .rsplit() at white space with a number of cuts");
            }
            return Cut.words(text, cuts);
        }
        String separator = separator(run, values[0]);
        return fromRight ? Cut.splitRight(text, separator, cuts) : Cut.split(text, separator, cuts);
    }

    private static String separator(Run run, Object value) {
        String separator = Values.text(run, value).toString();
        if (separator.isEmpty()) {
            throw run.failure("it splits a string at an empty separator");
        }
        return separator;
    }

    private static Tuple partition(Run run, MarkedText text, Arguments given, boolean fromRight) {
        MarkedText middle = one(run, given);
        String separator = separator(run, middle);
        List<Object> parts = fromRight ? Cut.splitRight(text, separator, 1) : Cut.split(text, separator, 1);
        MarkedText empty = MarkedText.of("");
        if (parts.size() == 2) {
            int at = ((MarkedText) parts.get(0)).length();
            return new Tuple(List.of(parts.get(0), text.cut(at, at + separator.length()), parts.get(1)));
        }
        return new Tuple(fromRight ? List.of(empty, empty, text) : List.of(text, empty, empty));
    }

    private static boolean touches(Run run, MarkedText text, Arguments given, boolean atStart) {
        Object part = given.of(run, "the method", "text")[0];
        List<?> parts = part instanceof Tuple several ? several : Collections.singletonList(part);
        return parts.stream()
                .map(one -> Values.text(run, one).toString())
                .anyMatch(one -> atStart
                        ? text.toString().startsWith(one)
                        : text.toString().endsWith(one));
    }

    static MarkedText replace(Run run, MarkedText text, Object... values) {
        String old = Values.text(run, values[0]).toString();
        MarkedText replacement = Values.text(run, values[1]);
        int most = isGiven(values[2]) ? Values.count(run, values[2]) : -1;
        if (old.isEmpty()) {
            throw run.unknown("a replacement of an empty text");
        }
        return join(run, Cut.split(text, old, most < 0 ? Integer.MAX_VALUE : most), replacement);
    }

    static MarkedText join(Run run, List<?> parts, MarkedText between) {
        TextBuilder out = new TextBuilder(run);
        for (int i = 0; i < parts.size(); i++) {
            if (i > 0) {
                out.add(between);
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

    private static long found(Run run, long place) {
        if (place < 0) {
            throw run.failure("it asks for the index of a substring that is not in the string");
        }
        return place;
    }
}

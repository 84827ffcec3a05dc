package org.steelworks.text.chat.template;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.steelworks.text.chat.template.value.Arguments;
import org.steelworks.text.chat.template.value.Arithmetic;
import org.steelworks.text.chat.template.value.MarkedText;
import org.steelworks.text.chat.template.value.Run;
import org.steelworks.text.chat.template.value.TextBuilder;
import org.steelworks.text.chat.template.value.Undefined;
import org.steelworks.text.chat.template.value.Values;
import org.steelworks.text.chat.template.value.Written;

/** A Jinja filter, as in {@code value | trim}. */
interface Filter {
    Object of(Run run, Object value, Arguments arguments);

    /** Returns the filter with this name, or null. */
    static Filter named(String name) {
        return switch (name) {
            case "trim" -> (run, value, given) -> TextMethods.strip(run, Written.text(run, value), given, true, true);
            case "upper" -> (run, value, given) -> Letters.upper(run, Written.text(run, value));
            case "lower" -> (run, value, given) -> Letters.lower(run, Written.text(run, value));
            case "capitalize" -> (run, value, given) -> Letters.capitalized(run, Written.text(run, value));
            case "title" -> (run, value, given) -> title(run, Written.text(run, value));
            case "string" -> (run, value, given) -> Written.text(run, value);
            // Output is never HTML-escaped here, so "safe" only converts to a string.
            case "safe" -> (run, value, given) -> Written.text(run, value);
            case "tojson" -> Json::of;
            case "length", "count" -> (run, value, given) -> length(run, value);
            case "list" -> (run, value, given) -> new ArrayList<Object>(Values.list(run, value));
            case "first" -> (run, value, given) -> end(run, value, true);
            case "last" -> (run, value, given) -> end(run, value, false);
            case "reverse" -> Filter::reverse;
            case "sort" -> Filter::sort;
            case "unique" -> (run, value, given) -> Selection.unique(run, Values.list(run, value));
            case "join" -> Filter::join;
            case "items" ->
                (run, value, given) -> {
                    if (value instanceof Undefined) {
                        return List.of();
                    }
                    if (value instanceof Map<?, ?> map) {
                        return MapMethods.items(run, map);
                    }
                    throw run.failure("it asks for the items of " + Values.type(value));
                };
            case "dictsort" ->
                (run, value, given) -> {
                    given.of(run, "dictsort");
                    return sort(run, named("items").of(run, value, given), given);
                };
            case "replace" ->
                (run, value, given) -> TextMethods.replace(
                        run, Written.text(run, value), given.of(run, "replace", "old", "new", "count"));
            case "default", "d" ->
                (run, value, given) -> {
                    Object[] values = given.of(run, "default", "default_value", "boolean");
                    boolean isMissing =
                            value instanceof Undefined || (Values.isTrue(values[1]) && !Values.isTrue(value));
                    return !isMissing ? value : values[0] == Undefined.ARGUMENT ? MarkedText.of("") : values[0];
                };
            case "int" -> Numbers::whole;
            case "float" -> Numbers::decimal;
            case "abs" ->
                (run, value, given) ->
                        Comparison.order(run, value, 0L) < 0 ? Arithmetic.of(run, "-", 0L, value) : value;
            case "indent" -> Filter::indent;
            case "map" -> Selection::map;
            case "select" -> (run, value, given) -> Selection.select(run, value, given, false, true);
            case "reject" -> (run, value, given) -> Selection.select(run, value, given, false, false);
            case "selectattr" -> (run, value, given) -> Selection.select(run, value, given, true, true);
            case "rejectattr" -> (run, value, given) -> Selection.select(run, value, given, true, false);
            default -> null;
        };
    }

    private static long length(Run run, Object value) {
        if (value instanceof MarkedText text) {
            run.spend(text.length());
            return text.size();
        }
        return Values.list(run, value).size();
    }

    private static Object end(Run run, Object value, boolean isFirst) {
        List<?> list = Values.list(run, value);
        return list.isEmpty()
                ? new Undefined("it takes an element of an empty list")
                : list.get(isFirst ? 0 : list.size() - 1);
    }

    private static Object reverse(Run run, Object value, Arguments given) {
        given.of(run, "reverse");
        return Slice.of(run, value instanceof MarkedText ? value : Values.list(run, value), null, null, -1L);
    }

    private static Object sort(Run run, Object value, Arguments given) {
        Object[] values = given.of(run, "sort", "reverse", "case_sensitive", "attribute");
        List<Object> sorted = new ArrayList<>(Values.list(run, value));
        boolean isExact = Values.isTrue(values[1]);
        Comparator<Object> order = (a, b) -> Comparison.order(
                run, Selection.key(run, a, values[2], isExact), Selection.key(run, b, values[2], isExact));
        sorted.sort(Values.isTrue(values[0]) ? Collections.reverseOrder(order) : order);
        return sorted;
    }

    private static Object join(Run run, Object value, Arguments given) {
        Object[] values = given.of(run, "join", "d", "attribute");
        List<Object> texts = new ArrayList<>();
        for (Object element : Values.list(run, value)) {
            texts.add(Written.text(run, Selection.attribute(run, element, values[1])));
        }
        return TextMethods.join(run, texts, Written.text(run, values[0]));
    }

    private static MarkedText title(Run run, MarkedText text) {
        TextBuilder out = new TextBuilder(run);
        int from = 0;
        Matcher border = Pattern.compile("[-\\s({\\[<]+", Pattern.UNICODE_CHARACTER_CLASS)
                .matcher(text.toString());
        while (from < text.length()) {
            int to = border.find(from) ? border.end() : text.length();
            out.add(Letters.capitalized(run, text.cut(from, to)));
            from = to;
        }
        return out.build();
    }

    private static MarkedText indent(Run run, Object value, Arguments given) {
        Object[] values = given.of(run, "indent", "width", "first", "blank");
        MarkedText space = values[0] instanceof MarkedText text
                ? text
                : MarkedText.of(" "
                        .repeat(
                                values[0] == Undefined.ARGUMENT
                                        ? 4
                                        : Math.max(0, Math.min(1000, Values.count(run, values[0])))));
        TextBuilder out = new TextBuilder(run);
        List<MarkedText> lines = Cut.lines(
                new TextBuilder(run).add(Written.text(run, value)).add("\n").build(), false);
        for (int i = 0; i < lines.size(); i++) {
            out.add(i > 0 ? "\n" : "");
            if (i == 0 ? Values.isTrue(values[1]) : lines.get(i).length() > 0 || Values.isTrue(values[2])) {
                out.add(space);
            }
            out.add(lines.get(i));
        }
        return out.build();
    }
}

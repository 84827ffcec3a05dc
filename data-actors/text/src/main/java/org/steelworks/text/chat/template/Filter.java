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
import org.steelworks.text.chat.template.value.PythonFormat;
import org.steelworks.text.chat.template.value.RenderContext;
import org.steelworks.text.chat.template.value.TextBuilder;
import org.steelworks.text.chat.template.value.Undefined;
import org.steelworks.text.chat.template.value.Values;

/** A Jinja filter, as in {@code value | trim}. */
interface Filter {
    Object of(RenderContext run, Object value, Arguments arguments);

    /** Returns the filter with this name, or null. */
    static Filter named(String name) {
        return switch (name) {
            case "trim" ->
                (run, value, args) -> TextMethods.strip(run, PythonFormat.text(run, value), args, true, true);
            case "upper" -> (run, value, args) -> CaseConversion.upper(run, PythonFormat.text(run, value));
            case "lower" -> (run, value, args) -> CaseConversion.lower(run, PythonFormat.text(run, value));
            case "capitalize" -> (run, value, args) -> CaseConversion.capitalized(run, PythonFormat.text(run, value));
            case "title" -> (run, value, args) -> title(run, PythonFormat.text(run, value));
            case "string" -> (run, value, args) -> PythonFormat.text(run, value);
            // Output is never HTML-escaped here, so "safe" only converts to a string.
            case "safe" -> (run, value, args) -> PythonFormat.text(run, value);
            case "tojson" -> Json::of;
            case "length", "count" -> (run, value, args) -> length(run, value);
            case "list" -> (run, value, args) -> new ArrayList<Object>(Values.list(run, value));
            case "first" -> (run, value, args) -> firstOrLast(run, value, true);
            case "last" -> (run, value, args) -> firstOrLast(run, value, false);
            case "reverse" -> Filter::reverse;
            case "sort" -> Filter::sort;
            case "unique" -> (run, value, args) -> Selection.unique(run, Values.list(run, value));
            case "join" -> Filter::join;
            case "items" ->
                (run, value, args) -> {
                    if (value instanceof Undefined) {
                        return List.of();
                    }
                    if (value instanceof Map<?, ?> map) {
                        return MapMethods.items(run, map);
                    }
                    throw run.failure("it asks for the items of " + Values.type(value));
                };
            case "dictsort" ->
                (run, value, args) -> {
                    args.of(run, "dictsort");
                    return sort(run, named("items").of(run, value, args), args);
                };
            case "replace" ->
                (run, value, args) -> TextMethods.replace(
                        run, PythonFormat.text(run, value), args.of(run, "replace", "old", "new", "count"));
            case "default", "d" ->
                (run, value, args) -> {
                    Object[] values = args.of(run, "default", "default_value", "boolean");
                    boolean isMissing =
                            value instanceof Undefined || (Values.isTrue(values[1]) && !Values.isTrue(value));
                    return !isMissing ? value : values[0] == Undefined.ARGUMENT ? MarkedText.of("") : values[0];
                };
            case "int" -> Numbers::toInt;
            case "float" -> Numbers::toFloat;
            case "abs" ->
                (run, value, args) ->
                        Comparison.compare(run, value, 0L) < 0 ? Arithmetic.of(run, "-", 0L, value) : value;
            case "indent" -> Filter::indent;
            case "map" -> Selection::map;
            case "select" -> (run, value, args) -> Selection.select(run, value, args, false, true);
            case "reject" -> (run, value, args) -> Selection.select(run, value, args, false, false);
            case "selectattr" -> (run, value, args) -> Selection.select(run, value, args, true, true);
            case "rejectattr" -> (run, value, args) -> Selection.select(run, value, args, true, false);
            default -> null;
        };
    }

    private static long length(RenderContext run, Object value) {
        if (value instanceof MarkedText text) {
            run.spend(text.length());
            return text.size();
        }
        return Values.list(run, value).size();
    }

    private static Object firstOrLast(RenderContext run, Object value, boolean isFirst) {
        List<?> list = Values.list(run, value);
        return list.isEmpty()
                ? new Undefined("it takes an element of an empty list")
                : list.get(isFirst ? 0 : list.size() - 1);
    }

    private static Object reverse(RenderContext run, Object value, Arguments args) {
        args.of(run, "reverse");
        return Slice.of(run, value instanceof MarkedText ? value : Values.list(run, value), null, null, -1L);
    }

    private static Object sort(RenderContext run, Object value, Arguments args) {
        Object[] values = args.of(run, "sort", "reverse", "case_sensitive", "attribute");
        List<Object> sorted = new ArrayList<>(Values.list(run, value));
        boolean caseSensitive = Values.isTrue(values[1]);
        Comparator<Object> order = (a, b) -> Comparison.compare(
                run, Selection.key(run, a, values[2], caseSensitive), Selection.key(run, b, values[2], caseSensitive));
        sorted.sort(Values.isTrue(values[0]) ? Collections.reverseOrder(order) : order);
        return sorted;
    }

    private static Object join(RenderContext run, Object value, Arguments args) {
        Object[] values = args.of(run, "join", "d", "attribute");
        List<Object> texts = new ArrayList<>();
        for (Object element : Values.list(run, value)) {
            texts.add(PythonFormat.text(run, Selection.attribute(run, element, values[1])));
        }
        return TextMethods.join(run, texts, PythonFormat.text(run, values[0]));
    }

    private static MarkedText title(RenderContext run, MarkedText text) {
        TextBuilder out = new TextBuilder(run);
        int from = 0;
        Matcher boundary = Pattern.compile("[-\\s({\\[<]+", Pattern.UNICODE_CHARACTER_CLASS)
                .matcher(text.toString());
        while (from < text.length()) {
            int to = boundary.find(from) ? boundary.end() : text.length();
            out.add(CaseConversion.capitalized(run, text.substring(from, to)));
            from = to;
        }
        return out.build();
    }

    private static MarkedText indent(RenderContext run, Object value, Arguments args) {
        Object[] values = args.of(run, "indent", "width", "first", "blank");
        MarkedText space = values[0] instanceof MarkedText text
                ? text
                : MarkedText.of(" "
                        .repeat(
                                values[0] == Undefined.ARGUMENT
                                        ? 4
                                        : Math.max(0, Math.min(1000, Values.toInt(run, values[0])))));
        TextBuilder out = new TextBuilder(run);
        List<MarkedText> lines = TextSplitting.lines(
                new TextBuilder(run)
                        .add(PythonFormat.text(run, value))
                        .add("\n")
                        .build(),
                false);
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

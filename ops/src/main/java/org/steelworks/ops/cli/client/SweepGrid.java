package org.steelworks.ops.cli.client;

import java.math.BigInteger;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.steelworks.core.halving.SweepPoint;
import org.steelworks.ops.cli.console.CommandFailure;

/** Expands the {@code --sweep} options into the points of their grid. */
final class SweepGrid {
    static final int MAX_POINTS = SweepPoint.MAX_POINTS;

    private static final Pattern TOKEN =
            Pattern.compile("(?<!\\w)(?:\"(?:[^\"\\\\]|\\\\.)*+\"|'(?:[^']|'')*+')|[\\[\\]{},]");

    private SweepGrid() {}

    /** Returns each point as {@code KEY=VALUE} overrides. The last option varies fastest. */
    static List<List<String>> points(List<String> options) {
        Map<String, List<String>> axes = new LinkedHashMap<>();
        BigInteger size = BigInteger.ONE;
        for (String option : options) {
            String[] parts = option.split("=", 2);
            List<String> values = parts.length == 2 ? values(parts[1]) : List.of("");
            if (parts[0].isBlank() || values.contains("")) {
                throw refusal(option + " lacks a key or a value: write one such as train.seed=1,2,3");
            }
            if (axes.put(parts[0].strip(), values) != null) {
                throw refusal(parts[0] + " is given twice: list all its values in one option");
            }
            size = size.multiply(BigInteger.valueOf(values.size()));
        }
        if (size.compareTo(BigInteger.valueOf(MAX_POINTS)) > 0) {
            throw refusal("gives " + size + " points, and at most " + MAX_POINTS + " are allowed: sweep fewer values");
        }
        List<List<String>> points = List.of(List.of());
        for (Map.Entry<String, List<String>> axis : axes.entrySet()) {
            points = points.stream()
                    .flatMap(point -> axis.getValue().stream()
                            .map(value -> Stream.concat(point.stream(), Stream.of(axis.getKey() + "=" + value))
                                    .toList()))
                    .toList();
        }
        return points;
    }

    /** Splits at the commas that are outside brackets and quoted strings, because a value is YAML. */
    private static List<String> values(String text) {
        List<String> values = new ArrayList<>();
        int depth = 0;
        int from = 0;
        Matcher token = TOKEN.matcher(text);
        while (token.find()) {
            char first = text.charAt(token.start());
            depth += first == '[' || first == '{' ? 1 : first == ']' || first == '}' ? -1 : 0;
            if (first == ',' && depth == 0) {
                values.add(text.substring(from, token.start()).strip());
                from = token.end();
            }
        }
        values.add(text.substring(from).strip());
        return values;
    }

    private static CommandFailure refusal(String problem) {
        return new CommandFailure(CommandFailure.USAGE, "--sweep " + problem + ". Nothing was submitted");
    }
}

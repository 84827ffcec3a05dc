package org.steelworks.ops.run.curves;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * Parses lines of {@code metrics.jsonl} into reused arrays, several times as fast as a JSON parser. A number may differ
 * from the file's in its last two bits, which no chart shows. Not thread-safe.
 */
final class MetricsLine {
    /** Bounds the memory of an index: from this many columns on, only standard metrics get one. A run has a few dozen. */
    static final int OPEN_COLUMNS = 256;

    private static final int MAX_COLUMNS = OPEN_COLUMNS + MetricNames.STANDARD.size();
    private static final int MAX_OMITTED_NAMES = 10;

    private static final long MAX_MANTISSA = Long.MAX_VALUE / 10 - 1;
    private static final double[] POWERS_OF_TEN = IntStream.rangeClosed(0, 308)
            .mapToDouble(power -> Math.pow(10, power))
            .toArray();

    /** The metric of each column. Column 0 is the step. */
    private final List<String> names = new ArrayList<>();

    private final Map<String, Integer> columnByName = new HashMap<>();
    private final Set<String> omitted = new LinkedHashSet<>();
    private final int[] columns = new int[MAX_COLUMNS];
    private final double[] values = new double[MAX_COLUMNS];
    private int fields;
    private int at;

    MetricsLine(List<String> knownNames) {
        column("step");
        knownNames.forEach(this::column);
    }

    List<String> names() {
        return names;
    }

    /** The first few metrics for which there was no room. */
    List<String> omitted() {
        return List.copyOf(omitted);
    }

    /** Returns a metric's column, which is created if necessary. Returns -1 if there is no room. */
    int column(String name) {
        if (names.size() < OPEN_COLUMNS || MetricNames.STANDARD.contains(name)) {
            if (columnByName.putIfAbsent(name, names.size()) == null) {
                names.add(name);
            }
        } else if (omitted.size() < MAX_OMITTED_NAMES && !columnByName.containsKey(name)) {
            omitted.add(name);
        }
        return columnByName.getOrDefault(name, -1);
    }

    long step() {
        return (long) values[0];
    }

    /** The number of the line's fields. Field 0 is the step. */
    int fields() {
        return fields;
    }

    int columnOf(int field) {
        return columns[field];
    }

    double valueOf(int field) {
        return values[field];
    }

    /** @throws IOException if the line is not a metrics record */
    void parse(String line) throws IOException {
        if (parsePlain(line)) {
            return;
        }
        StepMetrics step = StepMetricsJson.parse(line);
        columns[0] = 0;
        values[0] = (double) step.step();
        fields = 1;
        step.values().forEach((name, value) -> {
            if (column(name) >= 0) {
                columns[fields] = column(name);
                values[fields++] = value;
            }
        });
    }

    /** Returns false unless the line is an object of numbers and nulls that begins with its step. */
    private boolean parsePlain(String line) {
        at = 0;
        for (fields = 0; fields < MAX_COLUMNS && skip(line, fields == 0 ? '{' : ','); fields++) {
            if (!skip(line, '"') || !readName(line) || !skip(line, ':') || !readValue(line)) {
                return false;
            }
        }
        return fields > 0 && columns[0] == 0 && values[0] == Math.rint(values[0]) && skip(line, '}');
    }

    private boolean skip(String line, char expected) {
        if (at >= line.length() || line.charAt(at) != expected) {
            return false;
        }
        do {
            at++;
        } while (at < line.length() && line.charAt(at) == ' ');
        return true;
    }

    /** A field usually has the name that it had in the previous line. */
    private boolean readName(String line) {
        String expected = names.get(Math.max(0, columns[fields]));
        int end = at + expected.length();
        if (columns[fields] < 0 || end >= line.length() || line.charAt(end) != '"' || !line.startsWith(expected, at)) {
            end = line.indexOf('"', at);
            columns[fields] = end < 0 ? -1 : columnByName.getOrDefault(line.substring(at, end), -1);
        }
        at = end + 1;
        return columns[fields] >= 0;
    }

    private boolean readValue(String line) {
        int i = at;
        int length = line.length();
        boolean negative = i < length && line.charAt(i) == '-';
        int start = negative ? ++i : i;
        long mantissa = 0;
        int exponent = 0;
        int fraction = 0;
        for (; i < length; i++) {
            int digit = line.charAt(i) - '0';
            if (digit >= 0 && digit <= 9 && mantissa < MAX_MANTISSA) {
                mantissa = 10 * mantissa + digit;
                exponent -= fraction;
            } else if (digit == '.' - '0' && fraction == 0) {
                fraction = 1;
            } else {
                break;
            }
        }
        if (i == start) {
            values[fields] = Double.NaN;
            at += "null".length();
            return line.startsWith("null", start) && !negative;
        }
        at = i;
        if (skip(line, 'E') || skip(line, 'e')) {
            exponent += readExponent(line);
        }
        if (Math.abs(exponent) >= POWERS_OF_TEN.length) {
            return false;
        }
        double size = exponent < 0 ? mantissa / POWERS_OF_TEN[-exponent] : mantissa * POWERS_OF_TEN[exponent];
        values[fields] = negative ? -size : size;
        return true;
    }

    private int readExponent(String line) {
        int sign = !skip(line, '+') && skip(line, '-') ? -1 : 1;
        int exponent = 0;
        while (at < line.length() && Character.isDigit(line.charAt(at)) && exponent < POWERS_OF_TEN.length) {
            exponent = 10 * exponent + line.charAt(at++) - '0';
        }
        return sign * exponent;
    }
}

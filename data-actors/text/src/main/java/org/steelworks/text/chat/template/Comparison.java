package org.steelworks.text.chat.template;

import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.steelworks.text.chat.template.value.Arithmetic;
import org.steelworks.text.chat.template.value.MarkedText;
import org.steelworks.text.chat.template.value.PythonFormat;
import org.steelworks.text.chat.template.value.RenderContext;
import org.steelworks.text.chat.template.value.Tuple;
import org.steelworks.text.chat.template.value.Undefined;
import org.steelworks.text.chat.template.value.Values;

/** Evaluates the equality, ordering and membership operators. */
final class Comparison {
    private Comparison() {}

    static boolean evaluate(RenderContext run, String operator, Object left, Object right) {
        return switch (operator) {
            case "==" -> equal(run, left, right, 0);
            case "!=" -> !equal(run, left, right, 0);
            case "in" -> isIn(run, left, right);
            case "not in" -> !isIn(run, left, right);
            case "<" -> compare(run, left, right) < 0;
            case "<=" -> compare(run, left, right) <= 0;
            case ">" -> compare(run, left, right) > 0;
            default -> compare(run, left, right) >= 0;
        };
    }

    static boolean equal(RenderContext run, Object left, Object right) {
        return equal(run, left, right, 0);
    }

    private static boolean equal(RenderContext run, Object left, Object right, int depth) {
        run.spend(1);
        if (depth > PythonFormat.MAX_NESTING) {
            throw run.failure("it compares more than " + PythonFormat.MAX_NESTING + " lists within one another");
        }
        if (Arithmetic.isNumber(left) && Arithmetic.isNumber(right)) {
            return compare(run, left, right) == 0;
        }
        if (left instanceof List<?> a && right instanceof List<?> b) {
            boolean same = a.size() == b.size() && a instanceof Tuple == b instanceof Tuple;
            for (int i = 0; same && i < a.size(); i++) {
                same = equal(run, a.get(i), b.get(i), depth + 1);
            }
            return same;
        }
        if (left instanceof Map<?, ?> a && right instanceof Map<?, ?> b) {
            return a.size() == b.size()
                    && a.entrySet().stream()
                            .allMatch(entry -> b.containsKey(entry.getKey())
                                    && equal(run, entry.getValue(), b.get(entry.getKey()), depth + 1));
        }
        if (left == null || left instanceof Undefined) {
            return left == null ? right == null : right instanceof Undefined;
        }
        return left.equals(right);
    }

    /** Compares two values. The result is negative if the left one is smaller. */
    static int compare(RenderContext run, Object left, Object right) {
        if (Arithmetic.isNumber(left) && Arithmetic.isNumber(right)) {
            return left instanceof Double || right instanceof Double
                    ? Double.compare(Arithmetic.toDouble(left) + 0.0, Arithmetic.toDouble(right) + 0.0)
                    : Arithmetic.integer(left).compareTo(Arithmetic.integer(right));
        }
        if (left instanceof MarkedText a && right instanceof MarkedText b) {
            run.spend(Math.min(a.length(), b.length()));
            int[] first = a.toString().codePoints().toArray();
            return Arrays.compare(first, b.toString().codePoints().toArray());
        }
        if (left instanceof Undefined || right instanceof Undefined) {
            throw run.failure(((Undefined) (left instanceof Undefined ? left : right)).reason());
        }
        throw run.failure("it compares " + Values.type(left) + " with " + Values.type(right));
    }

    private static boolean isIn(RenderContext run, Object item, Object container) {
        if (container instanceof MarkedText text) {
            run.spend(text.length());
            return text.toString().contains(Values.text(run, item).toString());
        }
        if (container instanceof Map<?, ?> map) {
            return map.containsKey(Access.key(run, item));
        }
        return Values.list(run, container).stream().anyMatch(element -> equal(run, element, item, 0));
    }
}

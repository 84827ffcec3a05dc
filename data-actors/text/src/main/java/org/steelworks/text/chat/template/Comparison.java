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

    static boolean evaluate(RenderContext context, String operator, Object left, Object right) {
        return switch (operator) {
            case "==" -> equal(context, left, right, 0);
            case "!=" -> !equal(context, left, right, 0);
            case "in" -> isIn(context, left, right);
            case "not in" -> !isIn(context, left, right);
            case "<" -> compare(context, left, right) < 0;
            case "<=" -> compare(context, left, right) <= 0;
            case ">" -> compare(context, left, right) > 0;
            default -> compare(context, left, right) >= 0;
        };
    }

    static boolean equal(RenderContext context, Object left, Object right) {
        return equal(context, left, right, 0);
    }

    private static boolean equal(RenderContext context, Object left, Object right, int depth) {
        context.charge(1);
        if (depth > PythonFormat.MAX_NESTING) {
            throw context.failure("it compares more than " + PythonFormat.MAX_NESTING + " lists within one another");
        }
        if (Arithmetic.isNumber(left) && Arithmetic.isNumber(right)) {
            return compare(context, left, right) == 0;
        }
        if (left instanceof List<?> a && right instanceof List<?> b) {
            boolean same = a.size() == b.size() && a instanceof Tuple == b instanceof Tuple;
            for (int i = 0; same && i < a.size(); i++) {
                same = equal(context, a.get(i), b.get(i), depth + 1);
            }
            return same;
        }
        if (left instanceof Map<?, ?> a && right instanceof Map<?, ?> b) {
            return a.size() == b.size()
                    && a.entrySet().stream()
                            .allMatch(entry -> b.containsKey(entry.getKey())
                                    && equal(context, entry.getValue(), b.get(entry.getKey()), depth + 1));
        }
        if (left == null || left instanceof Undefined) {
            return left == null ? right == null : right instanceof Undefined;
        }
        return left.equals(right);
    }

    /** Compares two values. The result is negative if the left one is smaller. */
    static int compare(RenderContext context, Object left, Object right) {
        if (Arithmetic.isNumber(left) && Arithmetic.isNumber(right)) {
            return left instanceof Double || right instanceof Double
                    ? Double.compare(Arithmetic.toDouble(left) + 0.0, Arithmetic.toDouble(right) + 0.0)
                    : Arithmetic.integer(left).compareTo(Arithmetic.integer(right));
        }
        if (left instanceof MarkedText a && right instanceof MarkedText b) {
            context.charge(Math.min(a.length(), b.length()));
            int[] first = a.toString().codePoints().toArray();
            return Arrays.compare(first, b.toString().codePoints().toArray());
        }
        if (left instanceof Undefined || right instanceof Undefined) {
            throw context.failure(((Undefined) (left instanceof Undefined ? left : right)).reason());
        }
        throw context.failure("it compares " + Values.typeName(left) + " with " + Values.typeName(right));
    }

    private static boolean isIn(RenderContext context, Object item, Object container) {
        if (container instanceof MarkedText text) {
            context.charge(text.length());
            return text.toString().contains(Values.text(context, item).toString());
        }
        if (container instanceof Map<?, ?> map) {
            return map.containsKey(Access.key(context, item));
        }
        return Values.list(context, container).stream().anyMatch(element -> equal(context, element, item, 0));
    }
}

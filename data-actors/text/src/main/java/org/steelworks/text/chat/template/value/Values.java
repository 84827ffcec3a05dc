package org.steelworks.text.chat.template.value;

import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Conversions for template values, with Python's semantics. A value is a {@link MarkedText}, {@link Long},
 * {@link Double}, {@link Boolean}, list, map, null, {@link Callable}, {@link Namespace} or {@link Undefined}.
 */
public final class Values {
    private Values() {}

    public static boolean isTruthy(Object value) {
        if (value instanceof Boolean flag) {
            return flag;
        }
        if (value instanceof MarkedText text) {
            return text.length() > 0;
        }
        if (value instanceof Number number) {
            return number.doubleValue() != 0;
        }
        if (value instanceof Collection<?> list) {
            return !list.isEmpty();
        }
        if (value instanceof Map<?, ?> map) {
            return !map.isEmpty();
        }
        return value != null && !(value instanceof Undefined);
    }

    /** The elements that iterating over a value yields, or null if it is not iterable. */
    static List<?> elements(RenderContext context, Object value) {
        if (value instanceof List<?> list) {
            return list;
        }
        if (value instanceof Map<?, ?> map) {
            return new ArrayList<>(map.keySet());
        }
        if (value instanceof Undefined) {
            return List.of();
        }
        if (value instanceof MarkedText text) {
            context.charge(text.length());
            return new Characters(text);
        }
        return null;
    }

    public static List<?> list(RenderContext context, Object value) {
        List<?> elements = elements(context, value);
        if (elements == null) {
            throw context.failure("it takes " + typeName(value) + " for a list");
        }
        context.charge(elements.size());
        return elements;
    }

    public static MarkedText text(RenderContext context, Object value) {
        if (value instanceof MarkedText text) {
            return text;
        }
        throw typeError(context, value, "a text");
    }

    /** Converts an integer or boolean to an int, clamped to the int range. */
    public static int toInt(RenderContext context, Object value) {
        if (value instanceof Boolean flag) {
            return flag ? 1 : 0;
        }
        if (value instanceof Long number) {
            return (int) Math.max(Integer.MIN_VALUE, Math.min(Integer.MAX_VALUE, number));
        }
        throw typeError(context, value, "a whole number");
    }

    private static RefusedConversation typeError(RenderContext context, Object value, String expected) {
        return context.failure(
                value instanceof Undefined missing
                        ? missing.reason()
                        : typeName(value) + " stands where " + expected + " is needed");
    }

    /** The type name of a value, for error messages. */
    public static String typeName(Object value) {
        if (value == null) {
            return "None";
        }
        if (value instanceof MarkedText) {
            return "a text";
        }
        if (value instanceof Number || value instanceof Boolean) {
            return "a number";
        }
        if (value instanceof List<?>) {
            return "a list";
        }
        return value instanceof Map<?, ?> ? "a map" : value instanceof Undefined ? "nothing" : "a function";
    }

    /** Converts a Java value to a template value, recursively. */
    public static Object of(Object javaValue) {
        if (javaValue instanceof String text) {
            return MarkedText.of(text);
        }
        if (javaValue instanceof Integer number) {
            return number.longValue();
        }
        if (javaValue instanceof List<?> list) {
            List<Object> values = new ArrayList<>();
            list.forEach(value -> values.add(of(value)));
            return values;
        }
        if (javaValue instanceof Map<?, ?> map) {
            Map<Object, Object> values = new LinkedHashMap<>();
            map.forEach((key, value) -> values.put(of(key), of(value)));
            return values;
        }
        return javaValue;
    }

    /** The total length of the strings in a value, not counting map keys. */
    public static long totalChars(Object value) {
        if (value instanceof List<?> list) {
            return list.stream().mapToLong(Values::totalChars).sum();
        }
        if (value instanceof Map<?, ?> map) {
            return totalChars(new ArrayList<>(map.values()));
        }
        return value instanceof MarkedText text ? text.length() : 0;
    }
}

package org.steelworks.text.chat.template;

import java.util.List;
import java.util.Map;
import org.steelworks.text.chat.template.value.Arithmetic;
import org.steelworks.text.chat.template.value.Callable;
import org.steelworks.text.chat.template.value.MarkedText;
import org.steelworks.text.chat.template.value.Namespace;
import org.steelworks.text.chat.template.value.RenderContext;
import org.steelworks.text.chat.template.value.Undefined;
import org.steelworks.text.chat.template.value.Values;

/** Evaluates attribute access ({@code value.name}) and subscripts ({@code value[key]}). */
final class Access {
    private Access() {}

    /** Evaluates {@code value.name}. A method takes precedence over an element. */
    static Object field(RenderContext context, Object value, String name) {
        Callable method = method(value, name);
        return method != null ? method : element(context, value, MarkedText.of(name));
    }

    /** Evaluates {@code value[key]}. An element takes precedence over a method. */
    static Object item(RenderContext context, Object value, Object key) {
        Object element = element(context, value, key);
        Callable method =
                element instanceof Undefined && key instanceof MarkedText ? method(value, key.toString()) : null;
        return method != null ? method : element;
    }

    private static Callable method(Object value, String name) {
        if (value instanceof MarkedText text) {
            return TextMethods.lookup(text, name);
        }
        if (value instanceof Map<?, ?> map) {
            return MapMethods.named(map, name);
        }
        return value instanceof List<?> list ? ListMethods.named(list, name) : null;
    }

    private static Object element(RenderContext context, Object value, Object key) {
        context.charge(1);
        if (value instanceof Undefined missing) {
            throw context.failure(missing.reason());
        }
        if (value instanceof LoopContext loop) {
            return loop.field(String.valueOf(key));
        }
        if (value instanceof Namespace namespace) {
            return element(context, namespace.fields(), key);
        }
        if (value instanceof Map<?, ?> map) {
            Object mapKey = key(context, key);
            return map.containsKey(mapKey) ? map.get(mapKey) : missing(value, key);
        }
        if (key instanceof Long || key instanceof Boolean) {
            if (value instanceof List<?> list) {
                long position = resolveIndex(key, list.size());
                return position >= 0 ? list.get((int) position) : missing(value, key);
            }
            if (value instanceof MarkedText text) {
                context.charge(text.length());
                long position = resolveIndex(key, text.codePointCount());
                return position >= 0
                        ? text.substring(text.offsetOf((int) position), text.offsetOf((int) position + 1))
                        : missing(value, key);
            }
        }
        return missing(value, key);
    }

    private static long resolveIndex(Object key, int size) {
        long position = Arithmetic.toLong(key);
        long index = position < 0 ? position + size : position;
        return index < size ? index : -1;
    }

    private static Undefined missing(Object value, Object key) {
        return new Undefined(Values.typeName(value) + " has no '"
                + (key instanceof MarkedText || key instanceof Long ? key : "…") + "'");
    }

    /** Checks that a value can be a map key, and returns it. */
    static Object key(RenderContext context, Object key) {
        if (key instanceof List<?> || key instanceof Map<?, ?>) {
            throw context.failure("it looks for " + Values.typeName(key) + " among the keys of a map");
        }
        return key;
    }
}

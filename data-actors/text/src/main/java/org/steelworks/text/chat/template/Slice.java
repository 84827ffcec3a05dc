package org.steelworks.text.chat.template;

import java.util.ArrayList;
import java.util.List;
import org.steelworks.text.chat.template.value.MarkedText;
import org.steelworks.text.chat.template.value.RenderContext;
import org.steelworks.text.chat.template.value.TextBuilder;
import org.steelworks.text.chat.template.value.Tuple;
import org.steelworks.text.chat.template.value.Undefined;
import org.steelworks.text.chat.template.value.Values;

/** Python's slicing, {@code value[from:to:step]}, for strings and lists. */
final class Slice {
    private Slice() {}

    /** Omitted bounds are null. */
    static Object of(RenderContext context, Object value, Object from, Object to, Object stepValue) {
        int step = stepValue == null ? 1 : Values.toInt(context, stepValue);
        if (step == 0) {
            throw context.failure("it takes a slice in steps of 0");
        }
        if (value instanceof MarkedText text && step == 1) {
            context.charge(text.length());
            int size = text.codePointCount();
            int begin = bound(context, from, 0, size, step);
            int end = Math.max(begin, bound(context, to, size, size, step));
            return text.substring(text.offsetOf(begin), text.offsetOf(end));
        }
        if (!(value instanceof MarkedText || value instanceof List<?>)) {
            throw context.failure(
                    value instanceof Undefined missing
                            ? missing.reason()
                            : "it takes a slice of " + Values.typeName(value));
        }
        List<?> elements = Values.list(context, value);
        int end = bound(context, to, step > 0 ? elements.size() : -1, elements.size(), step);
        List<Object> selected = new ArrayList<>();
        for (long position = bound(context, from, step > 0 ? 0 : elements.size() - 1, elements.size(), step);
                step > 0 ? position < end : position > end;
                position += step) {
            selected.add(elements.get((int) position));
        }
        if (value instanceof MarkedText) {
            TextBuilder out = new TextBuilder(context);
            selected.forEach(character -> out.add((MarkedText) character));
            return out.build();
        }
        return value instanceof Tuple ? new Tuple(selected) : selected;
    }

    private static int bound(RenderContext context, Object position, int defaultIndex, int size, int step) {
        if (position == null) {
            return defaultIndex;
        }
        long index = Values.toInt(context, position);
        int lowest = step > 0 ? 0 : -1;
        return (int) Math.max(lowest, Math.min(size + lowest, index < 0 ? index + size : index));
    }
}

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
    static Object of(RenderContext run, Object value, Object from, Object to, Object stepValue) {
        int step = stepValue == null ? 1 : Values.toInt(run, stepValue);
        if (step == 0) {
            throw run.failure("it takes a slice in steps of 0");
        }
        if (value instanceof MarkedText text && step == 1) {
            run.spend(text.length());
            int size = text.size();
            int begin = bound(run, from, 0, size, step);
            int end = Math.max(begin, bound(run, to, size, size, step));
            return text.substring(text.offsetOf(begin), text.offsetOf(end));
        }
        if (!(value instanceof MarkedText || value instanceof List<?>)) {
            throw run.failure(
                    value instanceof Undefined missing
                            ? missing.reason()
                            : "it takes a slice of " + Values.type(value));
        }
        List<?> all = Values.list(run, value);
        int end = bound(run, to, step > 0 ? all.size() : -1, all.size(), step);
        List<Object> part = new ArrayList<>();
        for (long at = bound(run, from, step > 0 ? 0 : all.size() - 1, all.size(), step);
                step > 0 ? at < end : at > end;
                at += step) {
            part.add(all.get((int) at));
        }
        if (value instanceof MarkedText) {
            TextBuilder out = new TextBuilder(run);
            part.forEach(character -> out.add((MarkedText) character));
            return out.build();
        }
        return value instanceof Tuple ? new Tuple(part) : part;
    }

    private static int bound(RenderContext run, Object at, int defaultIndex, int size, int step) {
        if (at == null) {
            return defaultIndex;
        }
        long index = Values.toInt(run, at);
        int lowest = step > 0 ? 0 : -1;
        return (int) Math.max(lowest, Math.min(size + lowest, index < 0 ? index + size : index));
    }
}

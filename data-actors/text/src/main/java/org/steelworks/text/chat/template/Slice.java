package org.steelworks.text.chat.template;

import java.util.ArrayList;
import java.util.List;
import org.steelworks.text.chat.template.value.MarkedText;
import org.steelworks.text.chat.template.value.Run;
import org.steelworks.text.chat.template.value.TextBuilder;
import org.steelworks.text.chat.template.value.Tuple;
import org.steelworks.text.chat.template.value.Undefined;
import org.steelworks.text.chat.template.value.Values;

/** Python's slicing, {@code value[from:to:step]}, for strings and lists. */
final class Slice {
    private Slice() {}

    /** Omitted bounds are null. */
    static Object of(Run run, Object value, Object from, Object to, Object by) {
        int step = by == null ? 1 : Values.count(run, by);
        if (step == 0) {
            throw run.failure("it takes a slice in steps of 0");
        }
        if (value instanceof MarkedText text && step == 1) {
            run.spend(text.length());
            int size = text.size();
            int begin = border(run, from, 0, size, step);
            int end = Math.max(begin, border(run, to, size, size, step));
            return text.cut(text.place(begin), text.place(end));
        }
        if (!(value instanceof MarkedText || value instanceof List<?>)) {
            throw run.failure(
                    value instanceof Undefined missing ? missing.why() : "it takes a slice of " + Values.type(value));
        }
        List<?> all = Values.list(run, value);
        int end = border(run, to, step > 0 ? all.size() : -1, all.size(), step);
        List<Object> part = new ArrayList<>();
        for (long at = border(run, from, step > 0 ? 0 : all.size() - 1, all.size(), step);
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

    private static int border(Run run, Object at, int otherwise, int size, int step) {
        if (at == null) {
            return otherwise;
        }
        long place = Values.count(run, at);
        int lowest = step > 0 ? 0 : -1;
        return (int) Math.max(lowest, Math.min(size + lowest, place < 0 ? place + size : place));
    }
}

package org.steelworks.text.chat.template;

import org.steelworks.text.chat.template.value.Arguments;
import org.steelworks.text.chat.template.value.Arithmetic;
import org.steelworks.text.chat.template.value.MarkedText;
import org.steelworks.text.chat.template.value.Run;
import org.steelworks.text.chat.template.value.Undefined;

/** Implements the {@code int} and {@code float} filters. */
final class Numbers {
    private Numbers() {}

    static Object whole(Run run, Object value, Arguments given) {
        Object[] values = given.of(run, "int", "default", "base");
        if (values[1] != Undefined.ARGUMENT) {
            throw run.unknown("the filter 'int' with a base");
        }
        Object number =
                value instanceof Long || value instanceof Boolean ? (Object) Arithmetic.whole(value) : number(value);
        if (number instanceof Double decimal && Math.abs(decimal) < Long.MAX_VALUE) {
            return decimal.longValue();
        }
        return number instanceof Long ? number : otherwise(values[0], 0L);
    }

    static Object decimal(Run run, Object value, Arguments given) {
        Object otherwise = given.of(run, "float", "default")[0];
        Object number = number(value);
        return number == null ? otherwise(otherwise, 0.0) : (Object) Arithmetic.decimal(number);
    }

    private static Object otherwise(Object given, Object usual) {
        return given == Undefined.ARGUMENT ? usual : given;
    }

    private static Object number(Object value) {
        if (!(value instanceof MarkedText text)) {
            return value instanceof Number || value instanceof Boolean ? value : null;
        }
        String digits = Cut.strip(text, null, true, true).toString();
        if (digits.matches("[-+]?\\d{1,18}")) {
            return Long.valueOf(digits);
        }
        return digits.matches("[-+]?(\\d++\\.?\\d*+|\\.\\d+)([eE][-+]?\\d+)?") ? Double.valueOf(digits) : null;
    }
}

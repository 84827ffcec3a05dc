package org.steelworks.text.chat.template;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.steelworks.text.chat.template.value.Arguments;
import org.steelworks.text.chat.template.value.Callable;
import org.steelworks.text.chat.template.value.MarkedText;
import org.steelworks.text.chat.template.value.Namespace;
import org.steelworks.text.chat.template.value.RefusedConversation;
import org.steelworks.text.chat.template.value.Run;
import org.steelworks.text.chat.template.value.Undefined;
import org.steelworks.text.chat.template.value.Values;
import org.steelworks.text.chat.template.value.Written;

/** The global functions that Jinja and transformers provide to templates. */
final class Functions {
    /** The name of the function that formats the current date and time. */
    static final String TIME = "strftime_now";

    private static final Map<String, Callable> ALL = Map.of(
            "raise_exception",
            (run, given) -> {
                throw new RefusedConversation("the model's chat template refuses this conversation: "
                        + Written.text(run, given.of(run, "raise_exception", "message")[0]));
            },
            TIME,
            (run, given) -> TimeText.of(
                    run, Values.text(run, given.of(run, TIME, "format")[0]).toString()),
            "namespace",
            (run, given) -> new Namespace(fields(run, given)),
            "dict",
            Functions::fields,
            "range",
            Functions::range,
            "cycler",
            unknown("cycler"),
            "joiner",
            unknown("joiner"),
            "lipsum",
            unknown("lipsum"));

    private Functions() {}

    private static Callable unknown(String name) {
        return (run, given) -> {
            throw run.unknown("the function " + name + "()");
        };
    }

    static void give(Scope scope) {
        ALL.forEach(scope::set);
    }

    private static Map<Object, Object> fields(Run run, Arguments given) {
        Map<Object, Object> fields = new LinkedHashMap<>();
        given.placed().forEach(map -> fields.putAll(fields(run, map)));
        given.named().forEach((name, value) -> fields.put(MarkedText.of(name), value));
        return fields;
    }

    static Map<?, ?> fields(Run run, Object value) {
        if (value instanceof Map<?, ?> map) {
            run.spend(map.size());
            return map;
        }
        throw run.unknown("a map that is made of " + Values.type(value));
    }

    private static List<Object> range(Run run, Arguments given) {
        Object[] values = given.of(run, "range", "start", "stop", "step");
        boolean isShort = values[1] == Undefined.ARGUMENT;
        long start = isShort ? 0 : Values.count(run, values[0]);
        long stop = Values.count(run, values[isShort ? 0 : 1]);
        long step = values[2] == Undefined.ARGUMENT ? 1 : Values.count(run, values[2]);
        if (step == 0) {
            throw run.failure("it counts in steps of 0");
        }
        List<Object> numbers = new ArrayList<>();
        for (long number = start; step > 0 ? number < stop : number > stop; number += step) {
            run.spend(1);
            numbers.add(number);
        }
        return numbers;
    }
}

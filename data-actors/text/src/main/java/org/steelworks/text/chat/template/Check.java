package org.steelworks.text.chat.template;

import java.util.List;
import java.util.Map;
import org.steelworks.text.chat.template.value.Arguments;
import org.steelworks.text.chat.template.value.Arithmetic;
import org.steelworks.text.chat.template.value.Callable;
import org.steelworks.text.chat.template.value.MarkedText;
import org.steelworks.text.chat.template.value.Run;
import org.steelworks.text.chat.template.value.Undefined;
import org.steelworks.text.chat.template.value.Values;
import org.steelworks.text.chat.template.value.Written;

/** A Jinja test, as in {@code value is defined}. */
interface Check {
    boolean of(Run run, Object value, Arguments arguments);

    /** Returns the test with this name, or null. */
    static Check named(String name) {
        return switch (name) {
            case "defined" -> (run, value, given) -> !(value instanceof Undefined);
            case "undefined" -> (run, value, given) -> value instanceof Undefined;
            case "none" -> (run, value, given) -> value == null;
            case "true" -> (run, value, given) -> Boolean.TRUE.equals(value);
            case "false" -> (run, value, given) -> Boolean.FALSE.equals(value);
            case "boolean" -> (run, value, given) -> value instanceof Boolean;
            case "integer" -> (run, value, given) -> value instanceof Long;
            case "float" -> (run, value, given) -> value instanceof Double;
            case "number" -> (run, value, given) -> value instanceof Number || value instanceof Boolean;
            case "string" -> (run, value, given) -> value instanceof MarkedText;
            case "mapping" -> (run, value, given) -> value instanceof Map<?, ?>;
            case "callable" -> (run, value, given) -> value instanceof Callable;
            case "iterable", "sequence" ->
                (run, value, given) -> value instanceof List<?>
                        || value instanceof Map<?, ?>
                        || value instanceof MarkedText
                        || value instanceof Undefined;
            case "lower", "upper" ->
                (run, value, given) -> Values.isTrue(
                        TextMethods.named(Written.text(run, value), "is" + name).call(run, given));
            case "odd" -> (run, value, given) -> Comparison.equal(run, Arithmetic.of(run, "%", value, 2L), 1L);
            case "even" -> (run, value, given) -> Comparison.equal(run, Arithmetic.of(run, "%", value, 2L), 0L);
            case "divisibleby" ->
                (run, value, given) -> Comparison.equal(run, Arithmetic.of(run, "%", value, other(run, given)), 0L);
            case "==", "eq", "equalto" -> comparison("==");
            case "!=", "ne" -> comparison("!=");
            case "lt", "lessthan" -> comparison("<");
            case "le" -> comparison("<=");
            case "gt", "greaterthan" -> comparison(">");
            case "ge" -> comparison(">=");
            case "in" -> comparison("in");
            default -> null;
        };
    }

    private static Check comparison(String sign) {
        return (run, value, given) -> Comparison.holds(run, sign, value, other(run, given));
    }

    private static Object other(Run run, Arguments given) {
        return given.of(run, "the test", "value")[0];
    }
}

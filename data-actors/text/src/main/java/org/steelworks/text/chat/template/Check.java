package org.steelworks.text.chat.template;

import java.util.List;
import java.util.Map;
import org.steelworks.text.chat.template.value.Arguments;
import org.steelworks.text.chat.template.value.Arithmetic;
import org.steelworks.text.chat.template.value.Callable;
import org.steelworks.text.chat.template.value.MarkedText;
import org.steelworks.text.chat.template.value.PythonFormat;
import org.steelworks.text.chat.template.value.RenderContext;
import org.steelworks.text.chat.template.value.Undefined;
import org.steelworks.text.chat.template.value.Values;

/** A Jinja test, as in {@code value is defined}. */
interface Check {
    boolean of(RenderContext run, Object value, Arguments arguments);

    /** Returns the test with this name, or null. */
    static Check named(String name) {
        return switch (name) {
            case "defined" -> (run, value, args) -> !(value instanceof Undefined);
            case "undefined" -> (run, value, args) -> value instanceof Undefined;
            case "none" -> (run, value, args) -> value == null;
            case "true" -> (run, value, args) -> Boolean.TRUE.equals(value);
            case "false" -> (run, value, args) -> Boolean.FALSE.equals(value);
            case "boolean" -> (run, value, args) -> value instanceof Boolean;
            case "integer" -> (run, value, args) -> value instanceof Long;
            case "float" -> (run, value, args) -> value instanceof Double;
            case "number" -> (run, value, args) -> value instanceof Number || value instanceof Boolean;
            case "string" -> (run, value, args) -> value instanceof MarkedText;
            case "mapping" -> (run, value, args) -> value instanceof Map<?, ?>;
            case "callable" -> (run, value, args) -> value instanceof Callable;
            case "iterable", "sequence" ->
                (run, value, args) -> value instanceof List<?>
                        || value instanceof Map<?, ?>
                        || value instanceof MarkedText
                        || value instanceof Undefined;
            case "lower", "upper" ->
                (run, value, args) -> Values.isTrue(TextMethods.named(PythonFormat.text(run, value), "is" + name)
                        .call(run, args));
            case "odd" -> (run, value, args) -> Comparison.equal(run, Arithmetic.of(run, "%", value, 2L), 1L);
            case "even" -> (run, value, args) -> Comparison.equal(run, Arithmetic.of(run, "%", value, 2L), 0L);
            case "divisibleby" ->
                (run, value, args) -> Comparison.equal(run, Arithmetic.of(run, "%", value, operand(run, args)), 0L);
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

    private static Check comparison(String operator) {
        return (run, value, args) -> Comparison.evaluate(run, operator, value, operand(run, args));
    }

    private static Object operand(RenderContext run, Arguments args) {
        return args.of(run, "the test", "value")[0];
    }
}

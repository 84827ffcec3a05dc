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
interface JinjaPredicate {
    boolean of(RenderContext context, Object value, Arguments arguments);

    /** Returns the test with this name, or null. */
    static JinjaPredicate named(String name) {
        return switch (name) {
            case "defined" -> (context, value, args) -> !(value instanceof Undefined);
            case "undefined" -> (context, value, args) -> value instanceof Undefined;
            case "none" -> (context, value, args) -> value == null;
            case "true" -> (context, value, args) -> Boolean.TRUE.equals(value);
            case "false" -> (context, value, args) -> Boolean.FALSE.equals(value);
            case "boolean" -> (context, value, args) -> value instanceof Boolean;
            case "integer" -> (context, value, args) -> value instanceof Long;
            case "float" -> (context, value, args) -> value instanceof Double;
            case "number" -> (context, value, args) -> value instanceof Number || value instanceof Boolean;
            case "string" -> (context, value, args) -> value instanceof MarkedText;
            case "mapping" -> (context, value, args) -> value instanceof Map<?, ?>;
            case "callable" -> (context, value, args) -> value instanceof Callable;
            case "iterable", "sequence" ->
                (context, value, args) -> value instanceof List<?>
                        || value instanceof Map<?, ?>
                        || value instanceof MarkedText
                        || value instanceof Undefined;
            case "lower", "upper" ->
                (context, value, args) ->
                        Values.isTruthy(TextMethods.lookup(PythonFormat.text(context, value), "is" + name)
                                .call(context, args));
            case "odd" ->
                (context, value, args) -> Comparison.equal(context, Arithmetic.apply(context, "%", value, 2L), 1L);
            case "even" ->
                (context, value, args) -> Comparison.equal(context, Arithmetic.apply(context, "%", value, 2L), 0L);
            case "divisibleby" ->
                (context, value, args) ->
                        Comparison.equal(context, Arithmetic.apply(context, "%", value, operand(context, args)), 0L);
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

    private static JinjaPredicate comparison(String operator) {
        return (context, value, args) -> Comparison.evaluate(context, operator, value, operand(context, args));
    }

    private static Object operand(RenderContext context, Arguments args) {
        return args.of(context, "the test", "value")[0];
    }
}

package org.steelworks.text.chat.template;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.steelworks.text.chat.template.Token.Kind;
import org.steelworks.text.chat.template.value.MarkedText;
import org.steelworks.text.chat.template.value.Tuple;

/** Parses primary expressions: literals, variables, lists, dicts and parenthesized expressions. */
final class ValueParser {
    private final Cursor cursor;
    private final ExpressionParser expressions;
    private boolean usesTime;

    ValueParser(Cursor cursor, ExpressionParser expressions) {
        this.cursor = cursor;
        this.expressions = expressions;
    }

    /** Whether {@code strftime_now} has been referenced so far. */
    boolean usesTime() {
        return usesTime;
    }

    Expression parse() {
        Token token = cursor.token();
        return switch (token.kind()) {
            case STRING -> text();
            case INTEGER -> constant(cursor.integer());
            case DECIMAL -> constant(Double.valueOf(cursor.take().text()));
            case NAME -> name(cursor.take().text());
            case SIGN -> {
                if (cursor.acceptSymbol("(")) {
                    yield parenthesized();
                }
                if (cursor.acceptSymbol("[")) {
                    List<Expression> values = list("]");
                    yield scope -> evaluateAll(values, scope);
                }
                if (cursor.acceptSymbol("{")) {
                    yield map();
                }
                throw cursor.unexpected("a value");
            }
            default -> throw cursor.unexpected("a value");
        };
    }

    private static Expression constant(Object value) {
        return scope -> value;
    }

    /** Parses adjacent string literals and concatenates them. */
    private Expression text() {
        StringBuilder text = new StringBuilder();
        while (cursor.token().kind() == Kind.STRING) {
            text.append(cursor.take().text());
        }
        return constant(MarkedText.of(text.toString()));
    }

    Expression name(String name) {
        usesTime |= name.equals(Functions.TIME);
        return switch (name) {
            case "true", "True" -> constant(true);
            case "false", "False" -> constant(false);
            case "none", "None" -> constant(null);
            default -> scope -> scope.get(name);
        };
    }

    private Expression parenthesized() {
        if (cursor.acceptSymbol(")")) {
            return constant(new Tuple(List.of()));
        }
        Expression value = expressions.tupleOrExpression();
        cursor.expectSymbol(")");
        return value;
    }

    private List<Expression> list(String end) {
        List<Expression> values = new ArrayList<>();
        while (!cursor.acceptSymbol(end)) {
            values.add(expressions.expression());
            if (!cursor.isSymbol(end)) {
                cursor.expectSymbol(",");
            }
        }
        return values;
    }

    private Expression map() {
        List<Expression> keys = new ArrayList<>();
        List<Expression> values = new ArrayList<>();
        while (!cursor.acceptSymbol("}")) {
            keys.add(expressions.expression());
            cursor.expectSymbol(":");
            values.add(expressions.expression());
            if (!cursor.isSymbol("}")) {
                cursor.expectSymbol(",");
            }
        }
        return scope -> {
            Map<Object, Object> map = new LinkedHashMap<>();
            for (int i = 0; i < keys.size(); i++) {
                map.put(
                        Access.key(scope.context(), keys.get(i).evaluate(scope)),
                        values.get(i).evaluate(scope));
            }
            return map;
        };
    }

    static List<Object> evaluateAll(List<Expression> parts, Scope scope) {
        scope.context().charge(parts.size());
        List<Object> values = new ArrayList<>(parts.size());
        parts.forEach(part -> values.add(part.evaluate(scope)));
        return values;
    }
}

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
    private final Cursor at;
    private final ExpressionParser expressions;
    private boolean asksForTime;

    ValueParser(Cursor at, ExpressionParser expressions) {
        this.at = at;
        this.expressions = expressions;
    }

    /** Whether {@code strftime_now} has been referenced so far. */
    boolean asksForTime() {
        return asksForTime;
    }

    Expression read() {
        Token token = at.token();
        return switch (token.kind()) {
            case STRING -> text();
            case INTEGER -> constant(at.integer());
            case DECIMAL -> constant(Double.valueOf(at.take().text()));
            case NAME -> name(at.take().text());
            case SIGN -> {
                if (at.takesSign("(")) {
                    yield bracketed();
                }
                if (at.takesSign("[")) {
                    List<Expression> values = list("]");
                    yield scope -> all(values, scope);
                }
                if (at.takesSign("{")) {
                    yield map();
                }
                throw at.unexpected("a value");
            }
            default -> throw at.unexpected("a value");
        };
    }

    private static Expression constant(Object value) {
        return scope -> value;
    }

    /** Parses adjacent string literals and concatenates them. */
    private Expression text() {
        StringBuilder text = new StringBuilder();
        while (at.token().kind() == Kind.STRING) {
            text.append(at.take().text());
        }
        return constant(MarkedText.of(text.toString()));
    }

    Expression name(String name) {
        asksForTime |= name.equals(Functions.TIME);
        return switch (name) {
            case "true", "True" -> constant(true);
            case "false", "False" -> constant(false);
            case "none", "None" -> constant(null);
            default -> scope -> scope.get(name);
        };
    }

    private Expression bracketed() {
        if (at.takesSign(")")) {
            return constant(new Tuple(List.of()));
        }
        Expression value = expressions.several();
        at.mustSign(")");
        return value;
    }

    private List<Expression> list(String end) {
        List<Expression> values = new ArrayList<>();
        while (!at.takesSign(end)) {
            values.add(expressions.one());
            if (!at.isSign(end)) {
                at.mustSign(",");
            }
        }
        return values;
    }

    private Expression map() {
        List<Expression> keys = new ArrayList<>();
        List<Expression> values = new ArrayList<>();
        while (!at.takesSign("}")) {
            keys.add(expressions.one());
            at.mustSign(":");
            values.add(expressions.one());
            if (!at.isSign("}")) {
                at.mustSign(",");
            }
        }
        return scope -> {
            Map<Object, Object> map = new LinkedHashMap<>();
            for (int i = 0; i < keys.size(); i++) {
                map.put(
                        Access.key(scope.run(), keys.get(i).in(scope)),
                        values.get(i).in(scope));
            }
            return map;
        };
    }

    static List<Object> all(List<Expression> parts, Scope scope) {
        scope.run().spend(parts.size());
        List<Object> values = new ArrayList<>(parts.size());
        parts.forEach(part -> values.add(part.in(scope)));
        return values;
    }
}

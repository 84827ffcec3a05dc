package org.steelworks.text.chat.template;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import org.steelworks.text.chat.template.Token.Kind;
import org.steelworks.text.chat.template.value.Arithmetic;
import org.steelworks.text.chat.template.value.Run;
import org.steelworks.text.chat.template.value.TextBuilder;
import org.steelworks.text.chat.template.value.Tuple;
import org.steelworks.text.chat.template.value.Undefined;
import org.steelworks.text.chat.template.value.Values;
import org.steelworks.text.chat.template.value.Written;

/**
 * A recursive-descent expression parser with one method per precedence level, lowest first. Operator chains are stored
 * as flat lists, so only brackets and conditionals add nesting.
 */
final class ExpressionParser {
    private static final Set<String> COMPARISONS = Set.of("==", "!=", "<", "<=", ">", ">=", "in");

    private record Operand(String sign, Expression value) {}

    private interface Operation {
        Object of(Run run, String sign, Object left, Object right);
    }

    private final Cursor at;
    private final LinkParser links;

    ExpressionParser(Cursor at) {
        this.at = at;
        links = new LinkParser(at, this);
    }

    LinkParser links() {
        return links;
    }

    /** Parses one expression, or a comma-separated tuple. */
    Expression several() {
        Expression first = one();
        if (!at.isSign(",")) {
            return first;
        }
        List<Expression> values = new ArrayList<>(List.of(first));
        while (at.takesSign(",")) {
            if (at.token().kind() == Kind.CLOSE || at.isSign(")")) {
                break;
            }
            values.add(one());
        }
        return scope -> new Tuple(ValueParser.all(values, scope));
    }

    Expression one() {
        at.enter();
        Expression value = or();
        int levels = 1;
        for (boolean first = true; at.takesName("if"); first = false) {
            if (!first) {
                // Each further condition encloses the expression before it.
                at.enter();
                levels++;
            }
            Expression condition = or();
            Expression then = value;
            Expression otherwise = at.takesName("else")
                    ? one()
                    : scope ->
                            new Undefined("the expression has no value, for its condition is false and it has no else");
            value = scope -> (Values.isTrue(condition.in(scope)) ? then : otherwise).in(scope);
        }
        for (int i = 0; i < levels; i++) {
            at.leave();
        }
        return value;
    }

    /** Parses an expression without a trailing {@code if}, as needed for the iterable of a {@code for} loop. */
    Expression or() {
        return either("or", true, this::and);
    }

    private Expression and() {
        return either("and", false, this::not);
    }

    /**
     * Parses a short-circuiting chain. It evaluates to the first operand whose truth value equals {@code decides}, or
     * else to the last.
     */
    private Expression either(String word, boolean decides, Supplier<Expression> part) {
        Expression first = part.get();
        if (!at.isName(word)) {
            return first;
        }
        List<Expression> parts = new ArrayList<>(List.of(first));
        while (at.takesName(word)) {
            parts.add(part.get());
        }
        return scope -> {
            Object value = null;
            for (Expression next : parts) {
                value = next.in(scope);
                if (Values.isTrue(value) == decides) {
                    break;
                }
            }
            return value;
        };
    }

    private Expression not() {
        boolean negates = false;
        boolean found = false;
        while (at.takesName("not")) {
            negates = !negates;
            found = true;
        }
        Expression value = comparison();
        boolean wanted = !negates;
        return found ? scope -> Values.isTrue(value.in(scope)) == wanted : value;
    }

    private Expression comparison() {
        Expression first = sum();
        List<Operand> others = new ArrayList<>();
        while (true) {
            boolean negated = at.isName("not") && at.following().is(Kind.NAME, "in");
            if (negated) {
                at.take();
            }
            if (!COMPARISONS.contains(at.token().text())
                    || (at.token().kind() != Kind.SIGN && at.token().kind() != Kind.NAME)) {
                break;
            }
            others.add(new Operand((negated ? "not " : "") + at.take().text(), sum()));
        }
        if (others.isEmpty()) {
            return first;
        }
        return scope -> {
            Object left = first.in(scope);
            for (Operand other : others) {
                Object right = other.value().in(scope);
                if (!Comparison.holds(scope.run(), other.sign(), left, right)) {
                    return false;
                }
                left = right;
            }
            return true;
        };
    }

    private Expression sum() {
        return chain(Set.of("+", "-"), this::joined, Arithmetic::of);
    }

    private Expression joined() {
        return chain(Set.of("~"), this::product, (run, sign, left, right) -> new TextBuilder(run)
                .add(Written.text(run, left))
                .add(Written.text(run, right))
                .build());
    }

    private Expression product() {
        return chain(Set.of("*", "/", "//", "%"), this::power, Arithmetic::of);
    }

    private Expression power() {
        return chain(Set.of("**"), links::read, Arithmetic::of);
    }

    private Expression chain(Set<String> signs, Supplier<Expression> part, Operation operation) {
        Expression first = part.get();
        List<Operand> others = new ArrayList<>();
        while (at.token().kind() == Kind.SIGN && signs.contains(at.token().text())) {
            others.add(new Operand(at.take().text(), part.get()));
        }
        if (others.isEmpty()) {
            return first;
        }
        return scope -> {
            Object value = first.in(scope);
            for (Operand other : others) {
                value = operation.of(
                        scope.run(), other.sign(), value, other.value().in(scope));
            }
            return value;
        };
    }
}

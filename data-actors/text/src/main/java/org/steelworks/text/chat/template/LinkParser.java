package org.steelworks.text.chat.template;

import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.steelworks.text.chat.template.ArgumentParser.Given;
import org.steelworks.text.chat.template.Token.Kind;
import org.steelworks.text.chat.template.value.Arguments;
import org.steelworks.text.chat.template.value.Arithmetic;
import org.steelworks.text.chat.template.value.Callable;
import org.steelworks.text.chat.template.value.Undefined;
import org.steelworks.text.chat.template.value.UnknownConstruct;
import org.steelworks.text.chat.template.value.Values;

/** Parses a primary expression and its postfix operations: attributes, subscripts, calls, filters and tests. */
final class LinkParser {
    private static final Set<String> NO_ARGUMENTS = Set.of("else", "or", "and");

    /** One postfix operation. */
    private interface Link {
        Object of(Object value, Scope scope);
    }

    private final Cursor at;
    private final ExpressionParser expressions;
    private final ValueParser values;
    private final ArgumentParser arguments;

    LinkParser(Cursor at, ExpressionParser expressions) {
        this.at = at;
        this.expressions = expressions;
        this.values = new ValueParser(at, expressions);
        this.arguments = new ArgumentParser(at, expressions);
    }

    /** Whether any expression parsed so far uses the current time. */
    boolean asksForTime() {
        return values.asksForTime();
    }

    /** Parses a unary expression. Unary plus and minus bind more tightly than filters. */
    Expression read() {
        int minus = 0;
        int signs = 0;
        for (; at.isSign("-") || at.isSign("+"); signs++) {
            minus += at.take().text().equals("-") ? 1 : 0;
        }
        Expression value = values.read();
        List<Link> links = new ArrayList<>();
        follow(links, false);
        if (signs > 0) {
            String sign = minus % 2 == 1 ? "-" : "+";
            links.add((number, scope) -> Arithmetic.of(scope.run(), sign, 0L, number));
        }
        follow(links, true);
        return linked(value, links);
    }

    private static Expression linked(Expression value, List<Link> links) {
        return links.isEmpty()
                ? value
                : scope -> {
                    Object result = value.in(scope);
                    for (Link link : links) {
                        result = link.of(result, scope);
                    }
                    return result;
                };
    }

    private void follow(List<Link> links, boolean withFilters) {
        while (true) {
            if (at.isSign("(")) {
                links.add(call());
            } else if (!withFilters && at.takesSign(".")) {
                links.add(field());
            } else if (!withFilters && at.takesSign("[")) {
                links.add(subscript());
            } else if (withFilters && at.takesSign("|")) {
                links.add(filter());
            } else if (withFilters && at.takesName("is")) {
                links.add(test());
            } else {
                return;
            }
        }
    }

    private Link field() {
        if (at.token().kind() == Kind.INTEGER) {
            Long index = at.integer();
            return (value, scope) -> Access.item(scope.run(), value, index);
        }
        String name = at.name();
        return (value, scope) -> Access.field(scope.run(), value, name);
    }

    private Link subscript() {
        List<Expression> borders = new ArrayList<>();
        borders.add(at.isSign(":") ? null : expressions.several());
        while (at.takesSign(":")) {
            borders.add(at.isSign(":") || at.isSign("]") ? null : expressions.one());
        }
        at.mustSign("]");
        if (borders.size() > 3) {
            throw at.unknown("a slice of " + borders.size() + " borders");
        }
        if (borders.size() == 1) {
            return (value, scope) ->
                    Access.item(scope.run(), value, borders.get(0).in(scope));
        }
        return (value, scope) -> {
            Object[] values = new Object[3];
            for (int i = 0; i < borders.size(); i++) {
                values[i] = borders.get(i) == null ? null : borders.get(i).in(scope);
            }
            return Slice.of(scope.run(), value, values[0], values[1], values[2]);
        };
    }

    private Link call() {
        Given given = arguments.read();
        return (value, scope) -> call(value, scope, given.in(scope));
    }

    /** Parses a function call, and adds one extra keyword argument to it. */
    Expression callWith(String name, Expression more) {
        Expression function = values.name(at.name());
        Given given = arguments.read();
        return scope -> {
            Arguments usual = given.in(scope);
            Map<String, Object> named = new LinkedHashMap<>(usual.named());
            named.put(name, more.in(scope));
            return call(function.in(scope), scope, new Arguments(usual.placed(), named));
        };
    }

    private static Object call(Object value, Scope scope, Arguments given) {
        if (value instanceof Callable function) {
            return function.call(scope.run(), given);
        }
        throw scope.run()
                .failure(value instanceof Undefined missing ? missing.why() : "it calls " + Values.type(value));
    }

    /** Parses a filter name and its arguments. */
    private Link filter() {
        int line = at.token().line();
        String name = at.name();
        Filter filter = Filter.named(name);
        Given given = at.isSign("(") ? arguments.read() : Given.NOTHING;
        if (filter == null) {
            // Jinja also accepts an unknown filter in a branch that is never taken.
            return (value, scope) -> {
                throw new UnknownConstruct(line, "the filter '" + name + "'");
            };
        }
        return (value, scope) -> filter.of(scope.run(), value, given.in(scope));
    }

    /** Parses a filter chain that applies to a block's output. */
    Expression filtered(Expression value) {
        List<Link> links = new ArrayList<>();
        links.add(filter());
        follow(links, true);
        return linked(value, links);
    }

    private Link test() {
        boolean negated = at.takesName("not");
        int line = at.token().line();
        String name = at.isSign("==") || at.isSign("!=") ? at.take().text() : at.name();
        Check check = Check.named(name);
        if (check == null) {
            throw new UnknownConstruct(line, "the test 'is " + name + "'");
        }
        Given given = at.isSign("(") ? arguments.read() : beginsValue() ? argument() : Given.NOTHING;
        return (value, scope) -> check.of(scope.run(), value, given.in(scope)) != negated;
    }

    /** Parses a test's argument when it has no parentheses. */
    private Given argument() {
        Expression value = values.read();
        List<Link> links = new ArrayList<>();
        follow(links, false);
        Expression whole = linked(value, links);
        return scope -> new Arguments(Collections.singletonList(whole.in(scope)), Map.of());
    }

    private boolean beginsValue() {
        return switch (at.token().kind()) {
            case STRING, INTEGER, DECIMAL -> true;
            case NAME -> !NO_ARGUMENTS.contains(at.token().text());
            case SIGN -> at.isSign("[") || at.isSign("{");
            default -> false;
        };
    }
}

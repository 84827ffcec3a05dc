package org.steelworks.text.chat.template;

import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.steelworks.text.chat.template.ArgumentParser.ArgumentList;
import org.steelworks.text.chat.template.Token.Kind;
import org.steelworks.text.chat.template.value.Arguments;
import org.steelworks.text.chat.template.value.Arithmetic;
import org.steelworks.text.chat.template.value.Callable;
import org.steelworks.text.chat.template.value.Undefined;
import org.steelworks.text.chat.template.value.UnknownConstruct;
import org.steelworks.text.chat.template.value.Values;

/** Parses a primary expression and its postfix operations: attributes, subscripts, calls, filters and tests. */
final class PostfixParser {
    private static final Set<String> NON_ARGUMENT_KEYWORDS = Set.of("else", "or", "and");

    /** One postfix operation. */
    private interface Postfix {
        Object apply(Object value, Scope scope);
    }

    private final Cursor cursor;
    private final ExpressionParser expressions;
    private final ValueParser values;
    private final ArgumentParser arguments;

    PostfixParser(Cursor cursor, ExpressionParser expressions) {
        this.cursor = cursor;
        this.expressions = expressions;
        this.values = new ValueParser(cursor, expressions);
        this.arguments = new ArgumentParser(cursor, expressions);
    }

    /** Whether any expression parsed so far uses the current time. */
    boolean usesTime() {
        return values.usesTime();
    }

    /** Parses a unary expression. Unary plus and minus bind more tightly than filters. */
    Expression read() {
        int minus = 0;
        int signs = 0;
        for (; cursor.isSymbol("-") || cursor.isSymbol("+"); signs++) {
            minus += cursor.take().text().equals("-") ? 1 : 0;
        }
        Expression value = values.parse();
        List<Postfix> operations = new ArrayList<>();
        parsePostfix(operations, false);
        if (signs > 0) {
            String sign = minus % 2 == 1 ? "-" : "+";
            operations.add((number, scope) -> Arithmetic.apply(scope.context(), sign, 0L, number));
        }
        parsePostfix(operations, true);
        return chain(value, operations);
    }

    private static Expression chain(Expression value, List<Postfix> operations) {
        return operations.isEmpty()
                ? value
                : scope -> {
                    Object result = value.evaluate(scope);
                    for (Postfix operation : operations) {
                        result = operation.apply(result, scope);
                    }
                    return result;
                };
    }

    private void parsePostfix(List<Postfix> operations, boolean withFilters) {
        while (true) {
            if (cursor.isSymbol("(")) {
                operations.add(call());
            } else if (!withFilters && cursor.acceptSymbol(".")) {
                operations.add(field());
            } else if (!withFilters && cursor.acceptSymbol("[")) {
                operations.add(subscript());
            } else if (withFilters && cursor.acceptSymbol("|")) {
                operations.add(filter());
            } else if (withFilters && cursor.acceptName("is")) {
                operations.add(test());
            } else {
                return;
            }
        }
    }

    private Postfix field() {
        if (cursor.token().kind() == Kind.INTEGER) {
            Long index = cursor.integer();
            return (value, scope) -> Access.item(scope.context(), value, index);
        }
        String name = cursor.name();
        return (value, scope) -> Access.field(scope.context(), value, name);
    }

    private Postfix subscript() {
        List<Expression> bounds = new ArrayList<>();
        bounds.add(cursor.isSymbol(":") ? null : expressions.tupleOrExpression());
        while (cursor.acceptSymbol(":")) {
            bounds.add(cursor.isSymbol(":") || cursor.isSymbol("]") ? null : expressions.expression());
        }
        cursor.expectSymbol("]");
        if (bounds.size() > 3) {
            throw cursor.unknown("a slice of " + bounds.size() + " borders");
        }
        if (bounds.size() == 1) {
            return (value, scope) ->
                    Access.item(scope.context(), value, bounds.get(0).evaluate(scope));
        }
        return (value, scope) -> {
            Object[] values = new Object[3];
            for (int i = 0; i < bounds.size(); i++) {
                values[i] = bounds.get(i) == null ? null : bounds.get(i).evaluate(scope);
            }
            return Slice.of(scope.context(), value, values[0], values[1], values[2]);
        };
    }

    private Postfix call() {
        ArgumentList args = arguments.parse();
        return (value, scope) -> call(value, scope, args.evaluate(scope));
    }

    /** Parses a function call, and adds one extra keyword argument to it. */
    Expression callWith(String name, Expression extra) {
        Expression function = values.name(cursor.name());
        ArgumentList args = arguments.parse();
        return scope -> {
            Arguments explicitArgs = args.evaluate(scope);
            Map<String, Object> named = new LinkedHashMap<>(explicitArgs.named());
            named.put(name, extra.evaluate(scope));
            return call(function.evaluate(scope), scope, new Arguments(explicitArgs.positional(), named));
        };
    }

    private static Object call(Object value, Scope scope, Arguments args) {
        if (value instanceof Callable function) {
            return function.call(scope.context(), args);
        }
        throw scope.context()
                .failure(value instanceof Undefined missing ? missing.reason() : "it calls " + Values.typeName(value));
    }

    /** Parses a filter name and its arguments. */
    private Postfix filter() {
        int line = cursor.token().line();
        String name = cursor.name();
        Filter filter = Filter.named(name);
        ArgumentList args = cursor.isSymbol("(") ? arguments.parse() : ArgumentList.EMPTY;
        if (filter == null) {
            // Jinja also accepts an unknown filter in a branch that is never taken.
            return (value, scope) -> {
                throw new UnknownConstruct(line, "the filter '" + name + "'");
            };
        }
        return (value, scope) -> filter.apply(scope.context(), value, args.evaluate(scope));
    }

    /** Parses a filter chain that applies to a block's output. */
    Expression filtered(Expression value) {
        List<Postfix> operations = new ArrayList<>();
        operations.add(filter());
        parsePostfix(operations, true);
        return chain(value, operations);
    }

    private Postfix test() {
        boolean negated = cursor.acceptName("not");
        int line = cursor.token().line();
        String name =
                cursor.isSymbol("==") || cursor.isSymbol("!=") ? cursor.take().text() : cursor.name();
        JinjaPredicate check = JinjaPredicate.named(name);
        if (check == null) {
            throw new UnknownConstruct(line, "the test 'is " + name + "'");
        }
        ArgumentList args = cursor.isSymbol("(") ? arguments.parse() : beginsValue() ? argument() : ArgumentList.EMPTY;
        return (value, scope) -> check.of(scope.context(), value, args.evaluate(scope)) != negated;
    }

    /** Parses a test's argument when it has no parentheses. */
    private ArgumentList argument() {
        Expression value = values.parse();
        List<Postfix> operations = new ArrayList<>();
        parsePostfix(operations, false);
        Expression expression = chain(value, operations);
        return scope -> new Arguments(Collections.singletonList(expression.evaluate(scope)), Map.of());
    }

    private boolean beginsValue() {
        return switch (cursor.token().kind()) {
            case STRING, INTEGER, DECIMAL -> true;
            case NAME -> !NON_ARGUMENT_KEYWORDS.contains(cursor.token().text());
            case SIGN -> cursor.isSymbol("[") || cursor.isSymbol("{");
            default -> false;
        };
    }
}

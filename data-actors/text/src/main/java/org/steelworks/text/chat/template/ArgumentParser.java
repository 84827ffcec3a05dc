package org.steelworks.text.chat.template;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.steelworks.text.chat.template.Token.Kind;
import org.steelworks.text.chat.template.value.Arguments;
import org.steelworks.text.chat.template.value.Values;

/** Parses the argument list of a call. */
record ArgumentParser(Cursor cursor, ExpressionParser expressions) {
    /** Parsed arguments, which are evaluated at call time. */
    interface ArgumentList {
        ArgumentList EMPTY = scope -> Arguments.NONE;

        Arguments evaluate(Scope scope);
    }

    /** One positional or keyword argument, or a {@code *args} or {@code **kwargs} expansion. */
    private interface Argument {
        void add(Scope scope, List<Object> positional, Map<String, Object> keywordArgs);
    }

    /** Parses a parenthesized argument list. */
    ArgumentList parse() {
        cursor.expectSymbol("(");
        List<Argument> parsed = new ArrayList<>();
        while (!cursor.acceptSymbol(")")) {
            parsed.add(argument());
            if (!cursor.isSymbol(")")) {
                cursor.expectSymbol(",");
            }
        }
        if (parsed.isEmpty()) {
            return ArgumentList.EMPTY;
        }
        return scope -> {
            Arguments arguments = new Arguments(new ArrayList<>(), new LinkedHashMap<>());
            parsed.forEach(argument -> argument.add(scope, arguments.positional(), arguments.named()));
            return arguments;
        };
    }

    private Argument argument() {
        if (cursor.acceptSymbol("*")) {
            Expression list = expressions.expression();
            return (scope, positional, keywordArgs) ->
                    positional.addAll(Values.list(scope.context(), list.evaluate(scope)));
        }
        if (cursor.acceptSymbol("**")) {
            Expression map = expressions.expression();
            return (scope, positional, keywordArgs) -> Functions.fields(scope.context(), map.evaluate(scope))
                    .forEach((name, value) -> keywordArgs.put(name.toString(), value));
        }
        if (cursor.token().kind() == Kind.NAME && cursor.peekNext().is(Kind.SIGN, "=")) {
            String name = cursor.name();
            cursor.expectSymbol("=");
            Expression value = expressions.expression();
            return (scope, positional, keywordArgs) -> keywordArgs.put(name, value.evaluate(scope));
        }
        Expression value = expressions.expression();
        return (scope, positional, keywordArgs) -> positional.add(value.evaluate(scope));
    }
}

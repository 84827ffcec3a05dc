package org.steelworks.text.chat.template;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.steelworks.text.chat.template.Token.Kind;
import org.steelworks.text.chat.template.value.Arguments;
import org.steelworks.text.chat.template.value.Values;

/** Parses the argument list of a call. */
record ArgumentParser(Cursor at, ExpressionParser expressions) {
    /** Parsed arguments, which are evaluated at call time. */
    interface Given {
        Given NOTHING = scope -> Arguments.NONE;

        Arguments in(Scope scope);
    }

    /** One positional or keyword argument, or a {@code *args} or {@code **kwargs} expansion. */
    private interface Gift {
        void add(Scope scope, List<Object> placed, Map<String, Object> named);
    }

    /** Parses a parenthesized argument list. */
    Given read() {
        at.mustSign("(");
        List<Gift> gifts = new ArrayList<>();
        while (!at.takesSign(")")) {
            gifts.add(gift());
            if (!at.isSign(")")) {
                at.mustSign(",");
            }
        }
        if (gifts.isEmpty()) {
            return Given.NOTHING;
        }
        return scope -> {
            Arguments given = new Arguments(new ArrayList<>(), new LinkedHashMap<>());
            gifts.forEach(gift -> gift.add(scope, given.placed(), given.named()));
            return given;
        };
    }

    private Gift gift() {
        if (at.takesSign("*")) {
            Expression list = expressions.one();
            return (scope, placed, named) -> placed.addAll(Values.list(scope.run(), list.in(scope)));
        }
        if (at.takesSign("**")) {
            Expression map = expressions.one();
            return (scope, placed, named) -> Functions.fields(scope.run(), map.in(scope))
                    .forEach((name, value) -> named.put(name.toString(), value));
        }
        if (at.token().kind() == Kind.NAME && at.following().is(Kind.SIGN, "=")) {
            String name = at.name();
            at.mustSign("=");
            Expression value = expressions.one();
            return (scope, placed, named) -> named.put(name, value.in(scope));
        }
        Expression value = expressions.one();
        return (scope, placed, named) -> placed.add(value.in(scope));
    }
}

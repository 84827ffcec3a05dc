package org.steelworks.text.chat.template;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.steelworks.text.chat.template.Statement.Then;
import org.steelworks.text.chat.template.Token.Kind;
import org.steelworks.text.chat.template.value.MarkedText;
import org.steelworks.text.chat.template.value.TextBuilder;
import org.steelworks.text.chat.template.value.UnknownConstruct;
import org.steelworks.text.chat.template.value.Values;
import org.steelworks.text.chat.template.value.Written;

/** Parses literal text, output tags and statements. */
record StatementParser(Cursor at, ExpressionParser expressions) {
    private static final Statement NOTHING = (scope, out) -> Then.ON;

    Statement whole() {
        return body("", Set.of());
    }

    /**
     * Parses a block up to one of the {@code ends} keywords, and leaves the cursor on that keyword.
     *
     * @param word the keyword that opened the block, for error messages
     */
    private Statement body(String word, Set<String> ends) {
        at.enter();
        int line = at.token().line();
        List<Statement> parts = new ArrayList<>();
        while (true) {
            Token token = at.take();
            if (token.kind() == Kind.STATEMENT && ends.contains(at.token().text())) {
                break;
            }
            if (token.kind() == Kind.END) {
                if (ends.isEmpty()) {
                    break;
                }
                throw new UnknownConstruct(line, "a {% " + word + " %} without end");
            }
            parts.add(
                    switch (token.kind()) {
                        case TEXT -> text(MarkedText.of(token.text()));
                        case OUTPUT -> output();
                        default -> statement();
                    });
        }
        at.leave();
        return parts.size() == 1 ? parts.get(0) : Statement.all(parts);
    }

    /** Parses a block and its end keyword, and leaves the cursor on the end tag's closing delimiter. */
    private Statement closed(String word) {
        at.close();
        Statement body = body(word, Set.of("end" + word));
        at.take();
        return body;
    }

    private static Statement text(MarkedText text) {
        return (scope, out) -> {
            out.add(text);
            return Then.ON;
        };
    }

    private Statement output() {
        int line = at.token().line();
        Expression value = expressions.several();
        at.close();
        return output(line, value);
    }

    private static Statement output(int line, Expression value) {
        return (scope, out) -> {
            scope.run().at(line);
            out.add(Written.text(scope.run(), value.in(scope)));
            return Then.ON;
        };
    }

    private Statement statement() {
        int line = at.token().line();
        String word = at.name();
        Statement statement =
                switch (word) {
                    case "if" -> choice(line);
                    case "for" -> loop(line);
                    case "set" -> assignment(line);
                    case "macro" -> macro(line);
                    case "call" -> call(line);
                    case "with" -> with(line);
                    case "print" -> output(line, expressions.several());
                    case "filter" -> {
                        Part part = new Part();
                        Expression filtered = expressions.links().filtered(part);
                        part.body = closed(word);
                        yield output(line, filtered);
                    }
                    case "generation" -> {
                        // This tag marks assistant text for training in transformers. Here it only renders its body.
                        Part part = new Part();
                        part.body = closed(word);
                        yield output(line, part);
                    }
                    case "break" -> (scope, out) -> Then.BEHIND_LOOP;
                    case "continue" -> (scope, out) -> Then.NEXT_ROUND;
                    default -> throw new UnknownConstruct(line, "the statement {% " + word + " %}");
                };
        at.close();
        return statement;
    }

    /** An expression that evaluates to a block's rendered output. */
    private static final class Part implements Expression {
        private Statement body;

        @Override
        public Object in(Scope scope) {
            TextBuilder text = new TextBuilder(scope.run());
            body.write(scope.within(), text);
            return text.build();
        }
    }

    private record Branch(int line, Expression condition, Statement body) {}

    private Statement choice(int line) {
        List<Branch> branches = new ArrayList<>();
        Statement otherwise = NOTHING;
        Expression condition = expressions.several();
        int start = line;
        while (true) {
            at.close();
            Statement body = body("if", condition == null ? Set.of("endif") : Set.of("elif", "else", "endif"));
            if (condition == null) {
                otherwise = body;
            } else {
                branches.add(new Branch(start, condition, body));
            }
            start = at.token().line();
            String word = at.name();
            if (word.equals("endif")) {
                break;
            }
            condition = word.equals("elif") ? expressions.several() : null;
        }
        Statement last = otherwise;
        return (scope, out) -> {
            for (Branch branch : branches) {
                scope.run().at(branch.line());
                if (Values.isTrue(branch.condition().in(scope))) {
                    return branch.body().write(scope, out);
                }
            }
            return last.write(scope, out);
        };
    }

    private Statement loop(int line) {
        Target target = targets();
        at.mustName("in");
        Expression values = expressions.or();
        Expression condition = at.takesName("if") ? expressions.one() : null;
        if (at.isName("recursive")) {
            throw at.unknown("a loop that calls itself");
        }
        at.close();
        Statement body = body("for", Set.of("else", "endfor"));
        Statement otherwise = NOTHING;
        if (at.takesName("else")) {
            at.close();
            otherwise = body("for", Set.of("endfor"));
        }
        at.take();
        return new Loop(line, target, values, condition, body, otherwise);
    }

    private Target targets() {
        List<Target> targets = new ArrayList<>();
        boolean isList = false;
        boolean isBracketed = at.takesSign("(");
        do {
            if (at.token().kind() != Kind.NAME || at.isName("in")) {
                break;
            }
            targets.add(target());
            isList |= at.isSign(",");
        } while (at.takesSign(","));
        if (isBracketed) {
            at.mustSign(")");
        }
        return isList ? Target.all(targets) : targets.isEmpty() ? Target.name(at.name()) : targets.get(0);
    }

    private Target target() {
        String name = at.name();
        return at.takesSign(".") ? Target.field(name, at.name()) : Target.name(name);
    }

    private Statement assignment(int line) {
        Target target = targets();
        Expression value;
        if (at.takesSign("=")) {
            value = expressions.several();
        } else {
            Part part = new Part();
            value = at.takesSign("|") ? expressions.links().filtered(part) : part;
            part.body = closed("set");
        }
        return (scope, out) -> {
            scope.run().at(line);
            target.set(scope, value.in(scope));
            return Then.ON;
        };
    }

    private Statement with(int line) {
        List<Target> targets = new ArrayList<>();
        List<Expression> values = new ArrayList<>();
        while (at.token().kind() != Kind.CLOSE) {
            targets.add(target());
            at.mustSign("=");
            values.add(expressions.one());
            if (at.token().kind() != Kind.CLOSE) {
                at.mustSign(",");
            }
        }
        Statement body = closed("with");
        return (scope, out) -> {
            scope.run().at(line);
            Scope inner = scope.within();
            for (int i = 0; i < values.size(); i++) {
                targets.get(i).set(inner, values.get(i).in(scope));
            }
            return body.write(inner, out);
        };
    }

    private Statement macro(int line) {
        String name = at.name();
        List<Macro.Parameter> parameters = parameters();
        Macro macro = new Macro(name, parameters, closed("macro"));
        return (scope, out) -> {
            scope.run().at(line);
            scope.set(name, macro.in(scope));
            return Then.ON;
        };
    }

    private List<Macro.Parameter> parameters() {
        List<Macro.Parameter> parameters = new ArrayList<>();
        at.mustSign("(");
        while (!at.takesSign(")")) {
            String name = at.name();
            parameters.add(new Macro.Parameter(name, at.takesSign("=") ? expressions.one() : null));
            if (!at.isSign(")")) {
                at.mustSign(",");
            }
        }
        return parameters;
    }

    /** Parses a {@code call} block, which passes its body to a macro as {@code caller}. */
    private Statement call(int line) {
        List<Macro.Parameter> parameters = at.isSign("(") ? parameters() : List.of();
        Expression call = expressions.links().callWith("caller", scope -> scope.get(" caller"));
        Macro caller = new Macro("caller", parameters, closed("call"));
        return (scope, out) -> {
            scope.run().at(line);
            Scope inner = scope.within();
            inner.set(" caller", caller.in(scope));
            out.add(Written.text(scope.run(), call.in(inner)));
            return Then.ON;
        };
    }
}

package org.steelworks.text.chat.template;

import java.time.LocalDateTime;
import java.util.Map;
import org.steelworks.text.chat.template.value.MarkedText;
import org.steelworks.text.chat.template.value.Run;
import org.steelworks.text.chat.template.value.TextBuilder;
import org.steelworks.text.chat.template.value.Values;

/**
 * A compiled Jinja chat template. It has the same settings, functions and sandbox restrictions as in transformers, and
 * renders the same text. Rendering always ends within a bounded number of steps. Immutable and thread-safe.
 */
public final class JinjaTemplate {
    private final Statement whole;
    private final int nesting;
    private final boolean asksForTime;

    private JinjaTemplate(Statement whole, int nesting, boolean asksForTime) {
        this.whole = whole;
        this.nesting = nesting;
        this.asksForTime = asksForTime;
    }

    /**
     * Compiles a template.
     *
     * @throws org.steelworks.text.chat.template.value.UnknownConstruct on a syntax error, or an unsupported statement
     *     or test
     */
    public static JinjaTemplate of(String template) {
        Cursor at = new Cursor(Lexer.cut(template));
        ExpressionParser expressions = new ExpressionParser(at);
        Statement whole = new StatementParser(at, expressions).whole();
        return new JinjaTemplate(whole, at.nesting(), expressions.links().asksForTime());
    }

    /** Whether the output may depend on the current time. */
    public boolean asksForTime() {
        return asksForTime;
    }

    /**
     * Renders the template.
     *
     * @param values the variables by name: {@link MarkedText}, strings (marked as template text), integers, booleans,
     *     null, and lists and maps of these
     * @throws org.steelworks.text.chat.template.value.RefusedConversation if the template raises an exception, or hits
     *     an error that transformers would also raise
     * @throws org.steelworks.text.chat.template.value.UnknownConstruct if it reaches an unsupported filter, function or
     *     method
     */
    public MarkedText render(Map<String, ?> values, LocalDateTime now) {
        Object given = Values.of(values);
        Run run = new Run(now, nesting, Values.characters(given));
        Scope scope = new Scope(run, null);
        Functions.give(scope);
        values.forEach((name, value) -> scope.set(name, Values.of(value)));
        TextBuilder out = new TextBuilder(run);
        whole.write(scope.within(), out);
        return out.build();
    }
}

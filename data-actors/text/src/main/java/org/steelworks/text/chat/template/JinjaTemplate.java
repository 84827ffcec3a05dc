package org.steelworks.text.chat.template;

import java.time.LocalDateTime;
import java.util.Map;
import org.steelworks.text.chat.template.value.MarkedText;
import org.steelworks.text.chat.template.value.Run;
import org.steelworks.text.chat.template.value.TextBuilder;
import org.steelworks.text.chat.template.value.Values;

/**
 * A chat template in Jinja, with the settings, functions and forbidden things of transformers: it writes the same text. A run
 * ends after a bounded number of steps, whatever the template does. Immutable, safe for any thread.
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

    /** @throws org.steelworks.text.chat.template.value.UnknownConstruct where it has a statement, filter or test that is not known, or is no template */
    public static JinjaTemplate of(String template) {
        Cursor at = new Cursor(Lexer.cut(template));
        ExpressionParser expressions = new ExpressionParser(at);
        Statement whole = new StatementParser(at, expressions).whole();
        return new JinjaTemplate(whole, at.nesting(), expressions.links().asksForTime());
    }

    /** Whether the same conversation may give another text at another time. */
    public boolean asksForTime() {
        return asksForTime;
    }

    /**
     * The text that it makes.
     *
     * @param values by name: {@link MarkedText}, texts, which count as the template's own, whole numbers, truth values, null,
     *     lists and maps of them
     * @throws org.steelworks.text.chat.template.value.RefusedConversation where the template raises an exception, or does what is one for transformers
     * @throws org.steelworks.text.chat.template.value.UnknownConstruct where it comes to a function or method that is not known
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

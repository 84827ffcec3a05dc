package org.steelworks.text.chat.template;

import java.time.LocalDateTime;
import java.util.Map;
import java.util.regex.Pattern;
import org.steelworks.text.chat.template.value.MarkedText;
import org.steelworks.text.chat.template.value.RenderContext;
import org.steelworks.text.chat.template.value.TextBuilder;
import org.steelworks.text.chat.template.value.Values;

/**
 * A compiled Jinja chat template. It has the same settings, functions and sandbox restrictions as in transformers, and
 * renders the same text. Rendering always ends within a bounded number of steps. Immutable and thread-safe.
 */
public final class JinjaTemplate {
    private final String source;
    private final Statement root;
    private final int nesting;
    private final boolean usesTime;

    private JinjaTemplate(String source, Statement root, int nesting, boolean usesTime) {
        this.source = source;
        this.root = root;
        this.nesting = nesting;
        this.usesTime = usesTime;
    }

    /**
     * Compiles a template.
     *
     * @throws org.steelworks.text.chat.template.value.UnknownConstruct on a syntax error, or an unsupported statement
     *     or test
     */
    public static JinjaTemplate of(String template) {
        Cursor cursor = new Cursor(Lexer.tokenize(template));
        ExpressionParser expressions = new ExpressionParser(cursor);
        Statement root = new StatementParser(cursor, expressions).parseTemplate();
        return new JinjaTemplate(
                template, root, cursor.maxDepth(), expressions.postfix().usesTime());
    }

    /** Whether the source has the name of a variable or field. */
    public boolean references(String name) {
        return Pattern.compile("\\b" + Pattern.quote(name) + "\\b")
                .matcher(source)
                .find();
    }

    /** Whether the output may depend on the current time. */
    public boolean usesTime() {
        return usesTime;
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
        Object converted = Values.of(values);
        RenderContext context = new RenderContext(now, nesting, Values.totalChars(converted));
        Scope scope = new Scope(context, null);
        Functions.defineIn(scope);
        values.forEach((name, value) -> scope.set(name, Values.of(value)));
        TextBuilder out = new TextBuilder(context);
        root.execute(scope.child(), out);
        return out.build();
    }

    /** Escapes text for a single-quoted Jinja string. */
    public static String escaped(String text) {
        return text.replace("\\", "\\\\")
                .replace("'", "\\'")
                .replace("\n", "\\n")
                .replace("\r", "\\r");
    }
}

package org.steelworks.text.chat.template;

/**
 * A compiled template expression. {@link org.steelworks.text.chat.template.value.Values} describes the possible result
 * types.
 */
interface Expression {
    Object evaluate(Scope scope);
}

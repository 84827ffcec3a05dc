package org.steelworks.text.chat.template;

/** A part of a template that has a value; see {@link org.steelworks.text.chat.template.value.Values} for what that can be. */
interface Expression {
    Object in(Scope scope);
}

package org.steelworks.text.chat.template.value;

/** A function, method or macro. */
public interface Callable {
    Object call(RenderContext run, Arguments arguments);
}

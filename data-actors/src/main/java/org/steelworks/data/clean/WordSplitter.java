package org.steelworks.data.clean;

import java.util.function.Consumer;

/** Splits a text into words. Implementations are thread-safe. */
public interface WordSplitter {
    /** Passes each word to the consumer, in order. Words are never empty. */
    void forEachWord(String text, Consumer<String> consumer);
}

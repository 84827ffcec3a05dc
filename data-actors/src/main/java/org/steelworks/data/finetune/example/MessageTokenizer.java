package org.steelworks.data.finetune.example;

import java.util.Collection;
import org.steelworks.text.chat.SpecialTokenMatcher;
import org.steelworks.text.tokens.Tokenizer;

/** Tokenizes message content. Thread-safe while the tokenizer is open. */
final class MessageTokenizer {
    private final Tokenizer tokenizer;
    private final SpecialTokenMatcher specialTokens;
    private final boolean parseSpecialTokens;

    /** @param parseSpecialTokens whether special tokens in a text are encoded as such, rather than as plain text */
    MessageTokenizer(Tokenizer tokenizer, Collection<String> specialTokens, boolean parseSpecialTokens) {
        this.tokenizer = tokenizer;
        this.specialTokens = new SpecialTokenMatcher(specialTokens);
        this.parseSpecialTokens = parseSpecialTokens;
    }

    int[] encode(String text) {
        return parseSpecialTokens || !specialTokens.occurIn(text)
                ? tokenizer.encode(text)
                : tokenizer.encodeLiterally(text);
    }
}

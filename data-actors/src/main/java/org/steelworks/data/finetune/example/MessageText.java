package org.steelworks.data.finetune.example;

import java.util.Collection;
import org.steelworks.text.chat.SpelledTokens;
import org.steelworks.text.tokens.Tokenizer;

/** What people wrote as token ids. Safe for any thread while the tokenizer is open. */
final class MessageText {
    private final Tokenizer tokenizer;
    private final SpelledTokens special;
    private final boolean takesTokens;

    /** @param takesTokens whether a special token that a text spells is one; else it is letters */
    MessageText(Tokenizer tokenizer, Collection<String> special, boolean takesTokens) {
        this.tokenizer = tokenizer;
        this.special = new SpelledTokens(special);
        this.takesTokens = takesTokens;
    }

    int[] ids(String text) {
        return takesTokens || !special.areIn(text) ? tokenizer.encode(text) : tokenizer.encodeLiterally(text);
    }
}

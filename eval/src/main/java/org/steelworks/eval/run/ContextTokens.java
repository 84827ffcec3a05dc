package org.steelworks.eval.run;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.steelworks.text.PythonText;
import org.steelworks.text.tokens.Tokenizer;

/**
 * A context and its candidate continuations, tokenized as in lm-eval. Trailing whitespace of the context moves to the
 * continuation. Both are encoded together, and the tokens beyond the context's own token count form the continuation.
 */
record ContextTokens(int[] context, List<int[]> continuations) {

    /** @throws IOException if a continuation has no tokens of its own */
    static ContextTokens of(String text, List<String> continuations, Tokenizer tokenizer) throws IOException {
        String context = PythonText.stripTrailing(text);
        int[] ids = tokenizer.encodePrompt(context);
        List<int[]> continuationIds = new ArrayList<>();
        for (String continuation : continuations) {
            int[] combined = tokenizer.encodePrompt(text + continuation);
            if (combined.length <= ids.length) {
                throw new IOException(tokenizer + " merges '" + continuation + "' with the end of the question, '"
                        + context.substring(context.lastIndexOf('\n') + 1)
                        + "', so the lm-eval style cannot score it; use --style original");
            }
            continuationIds.add(Arrays.copyOfRange(combined, ids.length, combined.length));
        }
        return new ContextTokens(ids, continuationIds);
    }
}

package org.steelworks.ops.workflow.finetune;

import java.util.Arrays;
import java.util.OptionalInt;
import java.util.stream.IntStream;
import org.steelworks.text.tokens.SpecialTokens;
import org.steelworks.text.tokens.Tokenizer;

/**
 * Keeps padding apart from the end token of documents. The end token needs a loss, so that the model learns to stop.
 * Padding must have none: it is easy to learn, and would fake a gain on a short held-out text.
 */
final class PaddingRule {
    private static final int NO_TOKEN = -100;
    private static final double MIN_LAST_BLOCK_FILL = 0.1;
    private static final byte[] NEVER_IN_UTF_8 = {(byte) 0xFF};

    private PaddingRule() {}

    /** Returns a token to pad with, or empty if the tokenizer has only its end token to spare. */
    static OptionalInt token(Tokenizer tokenizer) {
        SpecialTokens special = tokenizer.specialTokens();
        if (special.pad().isPresent() && !special.pad().equals(special.eos())) {
            return special.pad();
        }
        OptionalInt unusedByte = IntStream.rangeClosed(0, tokenizer.largestId())
                .filter(id -> Arrays.equals(tokenizer.bytes(id), NEVER_IN_UTF_8))
                .findFirst();
        // Chat markers, which a text may quote, usually come first among the special tokens.
        return unusedByte.isPresent()
                ? unusedByte
                : special.byText().values().stream()
                        .mapToInt(Integer::intValue)
                        .filter(id -> id != special.eos().orElse(NO_TOKEN) && id <= tokenizer.largestTextId())
                        .max();
    }

    /** Whether the last token is alone in its block. Such a block has no target. */
    static boolean leavesLoneToken(long tokens, int blockLength) {
        return tokens % blockLength == 1;
    }

    /**
     * Returns the largest block length up to {@code preferred} that leaves no lone token. The last held-out block must
     * also not be nearly empty, because the validation rule {@code first} weighs it like a full one.
     */
    static int blockLength(long trainTokens, long heldOutTokens, int preferred) {
        int length = preferred;
        while (length > 2
                && (leavesLoneToken(trainTokens, length)
                        || (heldOutTokens > length && (heldOutTokens - 1) % length < MIN_LAST_BLOCK_FILL * length))) {
            length--;
        }
        return length;
    }
}

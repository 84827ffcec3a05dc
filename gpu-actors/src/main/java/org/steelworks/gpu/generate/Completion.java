package org.steelworks.gpu.generate;

import java.util.List;
import java.util.Optional;

/**
 * The output of one generation.
 *
 * @param tokens the generated tokens in order, including any stop token
 * @param finishReason the finish reason
 */
public record Completion(List<Token> tokens, FinishReason finishReason) {
    /**
     * A generated token.
     *
     * @param id the token id
     * @param alternatives the log-probabilities of this token and the most likely ones, or empty if not requested
     */
    public record Token(int id, Optional<TopLogProbs> alternatives) {}

    /** Why a completion ended. */
    public enum FinishReason {
        /** The model generated a stop token, or constrained decoding produced a complete output. */
        STOP_TOKEN,
        /** The requested number of tokens was generated. */
        LENGTH,
        /** The model's context length was reached. */
        MAX_POSITIONS,
        /** The listener stopped generation. */
        LISTENER
    }

    public Completion {
        tokens = List.copyOf(tokens);
    }

    public int[] ids() {
        return tokens.stream().mapToInt(Token::id).toArray();
    }
}

package org.steelworks.eval.inference;

import java.util.function.Consumer;
import org.steelworks.gpu.generate.Completion;
import org.steelworks.gpu.generate.Generator;
import org.steelworks.text.tokens.Tokenizer;

/** Gives the text of an answer while it is written, without special tokens. */
final class TextStream implements Generator.TokenListener {
    private final TokenText text;
    private final Consumer<String> pieces;

    TextStream(Tokenizer tokenizer, Consumer<String> pieces) {
        this.text = new TokenText(tokenizer, true);
        this.pieces = pieces;
    }

    @Override
    public boolean onToken(Completion.Token token) {
        give(text.add(token.id()));
        return true;
    }

    /** Gives what was held back. */
    void end() {
        give(text.end());
    }

    private void give(String piece) {
        if (!piece.isEmpty()) {
            pieces.accept(piece);
        }
    }
}

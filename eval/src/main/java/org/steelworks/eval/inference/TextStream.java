package org.steelworks.eval.inference;

import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.steelworks.gpu.generate.Completion;
import org.steelworks.gpu.generate.Generator;
import org.steelworks.text.chat.Reasoning;
import org.steelworks.text.tokens.Tokenizer;

/** Streams the text of an answer during generation. Omits special tokens except the reasoning tags. */
final class TextStream implements Generator.TokenListener {
    private static final List<String> TAGS = List.of(Reasoning.OPEN, Reasoning.CLOSE);

    private final Tokenizer tokenizer;
    private final TokenText text;
    private final Consumer<String> pieces;

    TextStream(Tokenizer tokenizer, Consumer<String> pieces) {
        this(tokenizer, new TokenText(tokenizer, true), pieces);
    }

    TextStream(Tokenizer tokenizer, TokenText text, Consumer<String> pieces) {
        this.tokenizer = tokenizer;
        this.text = text;
        this.pieces = pieces;
    }

    @Override
    public boolean onToken(Completion.Token token) {
        add(token.id());
        return true;
    }

    /** The text of a finished answer. */
    static String decode(Tokenizer tokenizer, int[] ids) {
        if (TAGS.stream().noneMatch(tokenizer.special().byText()::containsKey)) {
            return tokenizer.decode(ids, true);
        }
        StringBuilder all = new StringBuilder();
        TextStream stream = new TextStream(tokenizer, all::append);
        IntStream.of(ids).forEach(stream::add);
        stream.end();
        return all.toString();
    }

    private void add(int id) {
        for (String tag : TAGS) {
            if (tokenizer.special().byText().getOrDefault(tag, -1) == id) {
                give(text.end() + tag);
                return;
            }
        }
        give(text.add(id));
    }

    /** Emits any buffered text. */
    void end() {
        give(text.end());
    }

    private void give(String piece) {
        if (!piece.isEmpty()) {
            pieces.accept(piece);
        }
    }
}

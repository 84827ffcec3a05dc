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
    private final Detokenizer text;
    private final Consumer<String> onText;

    TextStream(Tokenizer tokenizer, Consumer<String> onText) {
        this(tokenizer, new Detokenizer(tokenizer, true), onText);
    }

    TextStream(Tokenizer tokenizer, Detokenizer text, Consumer<String> onText) {
        this.tokenizer = tokenizer;
        this.text = text;
        this.onText = onText;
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
        StringBuilder decoded = new StringBuilder();
        TextStream stream = new TextStream(tokenizer, decoded::append);
        IntStream.of(ids).forEach(stream::add);
        stream.flush();
        return decoded.toString();
    }

    private void add(int id) {
        for (String tag : TAGS) {
            if (tokenizer.special().byText().getOrDefault(tag, -1) == id) {
                emit(text.flush() + tag);
                return;
            }
        }
        emit(text.add(id));
    }

    /** Emits any buffered text. */
    void flush() {
        emit(text.flush());
    }

    private void emit(String piece) {
        if (!piece.isEmpty()) {
            onText.accept(piece);
        }
    }
}

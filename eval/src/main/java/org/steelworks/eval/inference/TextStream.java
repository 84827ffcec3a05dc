package org.steelworks.eval.inference;

import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.steelworks.gpu.generate.Completion;
import org.steelworks.gpu.generate.Generator;
import org.steelworks.text.tokens.Tokenizer;

/** Streams the text of an answer during generation. Omits its end token, and special tokens except the reasoning tags. */
final class TextStream implements Generator.TokenListener {
    private final Tokenizer tokenizer;
    private final List<String> tags;
    private final Detokenizer detokenizer;
    private final Set<Integer> endTokens;
    private final Consumer<String> onText;

    TextStream(Tokenizer tokenizer, Consumer<String> onText) {
        this(tokenizer, new Detokenizer(tokenizer, true), Set.of(), onText);
    }

    /** @param endTokens tokens at which generation stops, so that each can only be the last */
    TextStream(Tokenizer tokenizer, Detokenizer detokenizer, Set<Integer> endTokens, Consumer<String> onText) {
        this.endTokens = endTokens;
        this.tokenizer = tokenizer;
        this.tags = tags(tokenizer);
        this.detokenizer = detokenizer;
        this.onText = onText;
    }

    @Override
    public boolean onToken(Completion.Token token) {
        if (!endTokens.contains(token.id())) {
            add(token.id());
        }
        return true;
    }

    /** The text of a finished answer. */
    static String decode(Tokenizer tokenizer, int[] ids) {
        if (tags(tokenizer).stream().noneMatch(tokenizer.specialTokens().byText()::containsKey)) {
            return tokenizer.decode(ids, true);
        }
        StringBuilder decoded = new StringBuilder();
        TextStream stream = new TextStream(tokenizer, decoded::append);
        IntStream.of(ids).forEach(stream::add);
        stream.flush();
        return decoded.toString();
    }

    private static List<String> tags(Tokenizer tokenizer) {
        return tokenizer.reasoningTags().tokens();
    }

    private void add(int id) {
        for (String tag : tags) {
            if (tokenizer.specialTokens().byText().getOrDefault(tag, -1) == id) {
                emit(detokenizer.flush() + tag);
                return;
            }
        }
        emit(detokenizer.add(id));
    }

    /** Emits any buffered text. */
    void flush() {
        emit(detokenizer.flush());
    }

    private void emit(String piece) {
        if (!piece.isEmpty()) {
            onText.accept(piece);
        }
    }
}

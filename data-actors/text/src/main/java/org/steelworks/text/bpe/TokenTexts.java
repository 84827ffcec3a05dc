package org.steelworks.text.bpe;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Maps token IDs to their tokens, as the vocabulary spells them. Immutable and thread-safe. */
final class TokenTexts {
    private final Vocabulary vocabulary;
    /** The vocabulary index of each ID, or {@link Vocabulary#NONE} for an unused ID. */
    private final int[] indexById;

    private final Map<Integer, AddedToken> addedById = new HashMap<>();

    TokenTexts(Vocabulary vocabulary, List<AddedToken> added) {
        this.vocabulary = vocabulary;
        indexById = new int[vocabulary.largestId() + 1];
        Arrays.fill(indexById, Vocabulary.NONE);
        for (int index = 0; index < vocabulary.size(); index++) {
            indexById[vocabulary.idOf(index)] = index;
        }
        added.forEach(token -> addedById.put(token.id(), token));
    }

    /**
     * The tokens of these IDs. Unknown IDs are skipped.
     *
     * @param skipSpecial whether to omit special tokens
     */
    List<String> of(int[] ids, boolean skipSpecial) {
        List<String> tokens = new ArrayList<>(ids.length);
        for (int id : ids) {
            AddedToken token = addedById.get(id);
            if (token != null) {
                if (!skipSpecial || !token.special()) {
                    tokens.add(token.content());
                }
            } else if (id < indexById.length && indexById[id] >= 0) {
                tokens.add(vocabulary.text(indexById[id]));
            }
        }
        return tokens;
    }
}

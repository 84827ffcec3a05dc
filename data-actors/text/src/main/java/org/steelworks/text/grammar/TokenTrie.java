package org.steelworks.text.grammar;

import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * A byte-level trie of the vocabulary for constrained decoding. Rejecting one byte prunes all tokens with that prefix.
 * Immutable.
 */
public final class TokenTrie {
    /** No tokens, for an automaton that only matches texts. */
    public static final TokenTrie NONE = new TokenTrie(List.of());

    /** The token IDs, sorted by their bytes. */
    private final int[] ids;
    // The nodes in preorder: the byte, its index in the token, the node after the subtree, and the first of its ids.
    private final byte[] nodeBytes;
    private final int[] depths;
    private final int[] subtreeEnds;
    private final int[] firstIds;
    private final int maxTokenLength;
    private final int maskWords;
    private final Map<Integer, byte[]> tokensWithComma = new HashMap<>();

    /** @param tokens the bytes of each id; empty for a token that is never allowed */
    public TokenTrie(List<byte[]> tokens) {
        ids = IntStream.range(0, tokens.size())
                .filter(id -> tokens.get(id).length > 0)
                .boxed()
                .sorted((a, b) -> Arrays.compareUnsigned(tokens.get(a), tokens.get(b)))
                .mapToInt(Integer::intValue)
                .toArray();
        maxTokenLength = tokens.stream().mapToInt(token -> token.length).max().orElse(0);
        maskWords = tokens.size() / Long.SIZE + 1;
        int[] sharedPrefixLengths = new int[ids.length];
        int count = 0;
        for (int i = 0; i < ids.length; i++) {
            byte[] token = tokens.get(ids[i]);
            int mismatch = i == 0 ? 0 : Arrays.mismatch(tokens.get(ids[i - 1]), token);
            sharedPrefixLengths[i] = mismatch < 0 ? token.length : mismatch;
            if (IntStream.range(0, token.length).anyMatch(at -> token[at] == ',')) {
                tokensWithComma.put(ids[i], token.clone());
            }
            count += token.length - sharedPrefixLengths[i];
        }
        nodeBytes = new byte[count];
        depths = new int[count];
        subtreeEnds = new int[count];
        firstIds = new int[count + 1];
        Arrays.fill(subtreeEnds, count);
        int[] path = new int[maxTokenLength];
        int length = 0;
        int node = 0;
        for (int i = 0; i < ids.length; i++) {
            byte[] token = tokens.get(ids[i]);
            while (length > sharedPrefixLengths[i]) {
                subtreeEnds[path[--length]] = node;
            }
            while (length < token.length) {
                nodeBytes[node] = token[length];
                depths[node] = length;
                firstIds[node] = i;
                path[length++] = node++;
            }
        }
        firstIds[count] = ids.length;
    }

    /** The tokens that contain a comma, by id. The caller must not change them. */
    Map<Integer, byte[]> tokensWithComma() {
        return tokensWithComma;
    }

    /** Returns the mask of token IDs that the automaton accepts from a state. */
    BitSet allowedTokens(Automaton.State from, Automaton automaton) {
        long[] allowed = new long[maskWords];
        Automaton.State[] path = new Automaton.State[maxTokenLength + 1];
        path[0] = from;
        int node = 0;
        while (node < nodeBytes.length) {
            Automaton.State state = automaton.step(path[depths[node]], nodeBytes[node] & 0xFF);
            if (state == null) {
                node = subtreeEnds[node];
                continue;
            }
            path[depths[node] + 1] = state;
            for (int i = firstIds[node]; i < firstIds[node + 1]; i++) {
                allowed[ids[i] >>> 6] |= 1L << ids[i];
            }
            node++;
        }
        return BitSet.valueOf(allowed);
    }
}

package org.steelworks.text.bpe;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.agrona.collections.IntArrayList;

/**
 * A byte-level BPE tokenizer that produces the same IDs as Hugging Face tokenizers. It takes time linear in the number
 * of words, and O(n log n) for a word of length n. Thread-safe: it pools one set of scratch buffers per concurrent
 * caller.
 */
public final class BpeEncoder {
    /** The exclusive upper bound of token IDs. */
    public static final int MAX_IDS = MergeTable.MAX_IDS;

    /** The maximum number of merges. */
    public static final int MAX_MERGES = MergeTable.MAX_MERGES;

    /** An ID buffer that grows beyond this capacity is not reused. */
    private static final int MAX_RETAINED_IDS = 1 << 16;

    /** Where to prepend a space to text that does not start with one. */
    public enum PrefixSpace {
        NOWHERE,
        /** At the start of the text, and after each added token. */
        BEFORE_TEXT,
        /** Before every word. */
        BEFORE_WORD
    }

    /**
     * The normalization and pre-tokenization options.
     *
     * @param normalizeNfc whether to normalize the text to NFC
     * @param ignoreMerges whether a word in the vocabulary is emitted without merging
     */
    public record Options(boolean normalizeNfc, WordSplit split, PrefixSpace prefixSpace, boolean ignoreMerges) {}

    /** The matchers for added tokens, applied before and after normalization. */
    private record AddedTokenMatchers(AddedTokens unnormalized, AddedTokens normalized) {
        static AddedTokenMatchers of(List<AddedToken> added, boolean normalizeNfc) {
            return new AddedTokenMatchers(
                    new AddedTokens(added.stream().filter(t -> !t.normalized()).toList(), false),
                    new AddedTokens(
                            added.stream().filter(AddedToken::normalized).toList(), normalizeNfc));
        }
    }

    private final Options options;
    private final BpeTables tables;
    private final AddedTokenMatchers allMatchers;
    private final AddedTokenMatchers withoutAddedTokens;
    private final Map<Integer, AddedToken> addedById = new HashMap<>();
    private final TokenTexts texts;
    private final Queue<Encoder> encoderPool = new ConcurrentLinkedQueue<>();

    /**
     * Builds a tokenizer.
     *
     * @param vocabulary the model's tokens, with distinct IDs below {@link #MAX_IDS}. It must cover every byte of valid
     *     UTF-8
     * @param merges at most {@link #MAX_MERGES} well-formed pairs
     * @param added the added tokens in file order, with distinct texts
     * @throws IllegalArgumentException if either token of a merge, or their concatenation, is not in the vocabulary
     */
    public BpeEncoder(Options options, Vocabulary vocabulary, MergeList merges, List<AddedToken> added) {
        this.options = options;
        tables = BpeTables.of(vocabulary, merges, options.ignoreMerges());
        texts = new TokenTexts(vocabulary);
        allMatchers = AddedTokenMatchers.of(added, options.normalizeNfc());
        withoutAddedTokens = AddedTokenMatchers.of(List.of(), options.normalizeNfc());
        added.forEach(token -> addedById.put(token.id(), token));
    }

    /** Whether the vocabulary has a token for every byte that can occur in valid UTF-8. */
    public static boolean coversAllBytes(Vocabulary vocabulary) {
        for (int value = 0; value < 256; value++) {
            if (ByteAlphabet.isInText(value)
                    && vocabulary.id(Character.toString(ByteAlphabet.character((byte) value))) < 0) {
                return false;
            }
        }
        return true;
    }

    /** Encodes a text, which must be valid Unicode. */
    public int[] encode(String text) {
        return encode(text, allMatchers);
    }

    /** Encodes a text, treating added tokens as ordinary characters. */
    public int[] encodeLiterally(String text) {
        return encode(text, withoutAddedTokens);
    }

    private int[] encode(String text, AddedTokenMatchers matchers) {
        Encoder pooled = encoderPool.poll();
        Encoder encoder = pooled == null ? new Encoder() : pooled;
        int[] ids = encoder.encode(text.getBytes(StandardCharsets.UTF_8), matchers);
        encoderPool.add(encoder);
        return ids;
    }

    /**
     * Decodes token IDs. Unknown IDs are skipped, and invalid UTF-8 becomes U+FFFD.
     *
     * @param skipSpecial whether to omit special tokens
     */
    public String decode(int[] ids, boolean skipSpecial) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream(4 * ids.length);
        for (int id : ids) {
            AddedToken token = addedById.get(id);
            if (token == null) {
                texts.append(id, bytes);
            } else if (!skipSpecial || !token.special()) {
                TokenTexts.append(token.content(), bytes);
            }
        }
        return Utf8.decodeLossy(bytes.toByteArray(), bytes.size());
    }

    /** Reusable scratch state that encodes one text at a time. */
    private final class Encoder {
        private final WordEncoder words = new WordEncoder(tables);
        private IntArrayList ids = new IntArrayList();

        int[] encode(byte[] text, AddedTokenMatchers matchers) {
            matchers.unnormalized().split(text, 0, text.length, new AddedTokens.Pieces() {
                @Override
                public void text(byte[] piece, int from, int to) {
                    normalize(piece, from, to, matchers.normalized());
                }

                @Override
                public void token(int id) {
                    ids.addInt(id);
                }
            });
            int[] result = ids.toIntArray();
            ids.clear();
            if (ids.capacity() > MAX_RETAINED_IDS) {
                ids = new IntArrayList();
            }
            return result;
        }

        private void normalize(byte[] text, int from, int to, AddedTokens normalized) {
            boolean changes = options.normalizeNfc() && CanonicalComposition.mayChange(text, from, to);
            byte[] piece = changes ? CanonicalComposition.of(text, from, to) : text;
            normalized.split(piece, changes ? 0 : from, changes ? piece.length : to, new AddedTokens.Pieces() {
                @Override
                public void text(byte[] plain, int start, int end) {
                    split(plain, start, end);
                }

                @Override
                public void token(int id) {
                    ids.addInt(id);
                }
            });
        }

        private void split(byte[] text, int from, int to) {
            if (options.prefixSpace() == PrefixSpace.BEFORE_TEXT && text[from] != ' ') {
                words(withPrefixSpace(text, from, to), 0, to - from + 1);
            } else {
                words(text, from, to);
            }
        }

        private void words(byte[] text, int from, int to) {
            WordSplit split = options.split();
            boolean prefix = options.prefixSpace() == PrefixSpace.BEFORE_WORD;
            for (int at = from; at < to; ) {
                int end = split.end(text, at, to);
                if (prefix && text[at] != ' ') {
                    words.encode(withPrefixSpace(text, at, end), 0, end - at + 1, ids);
                } else {
                    words.encode(text, at, end, ids);
                }
                at = end;
            }
        }

        private byte[] withPrefixSpace(byte[] text, int from, int to) {
            byte[] withPrefixSpace = new byte[to - from + 1];
            withPrefixSpace[0] = ' ';
            System.arraycopy(text, from, withPrefixSpace, 1, to - from);
            return withPrefixSpace;
        }
    }
}

package org.steelworks.text.bpe;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedDeque;

/**
 * A byte-level or SentencePiece-like BPE tokenizer that produces the same IDs as Hugging Face tokenizers. It takes time
 * linear in the length of the text. Thread-safe: it pools one set of caches and scratch buffers per concurrent caller.
 */
public final class BpeEncoder {
    /** The exclusive upper bound of token IDs. */
    public static final int MAX_IDS = MergeTable.MAX_IDS;

    /** The maximum number of merges. */
    public static final int MAX_MERGES = MergeTable.MAX_MERGES;

    /** How the vocabulary spells text. */
    public enum Spelling {
        /** Byte-level BPE: each byte is a character of the {@link ByteAlphabet}. */
        BYTES,
        /** SentencePiece-like BPE: characters, with U+2581 for a space, and byte tokens for unknown characters. */
        CHARACTERS;

        /** Whether the vocabulary has the tokens to spell every text. Only {@link #BYTES} may lack some. */
        public boolean isComplete(Vocabulary vocabulary) {
            return alphabet(vocabulary).isComplete();
        }

        /** Whether the encoder supports these merges, which must be well-formed pairs. None may join a byte token. */
        public boolean supports(MergeList merges) {
            return this == BYTES || !CharacterSymbols.mergesByteTokens(merges);
        }

        private Alphabet alphabet(Vocabulary vocabulary) {
            return this == BYTES ? new ByteSymbols(vocabulary) : new CharacterSymbols(vocabulary);
        }
    }

    /** What happens to the text between the added tokens that are not normalized. */
    public enum Normalizer {
        NONE,
        NFC,
        /** U+2581 replaces each space. */
        METASPACE,
        /** U+2581 is prepended, and replaces each space. */
        PREFIXED_METASPACE
    }

    /** Where to prepend a space to text that does not start with one. */
    public enum PrefixSpace {
        NOWHERE,
        /** At the start of the text, unless an added token is there. */
        AT_START,
        /** At the start of the text, and after each added token. */
        BEFORE_TEXT,
        /** Before every word. */
        BEFORE_WORD
    }

    /**
     * The steps of a tokenizer.
     *
     * @param ignoreMerges whether a word in the vocabulary is emitted without merging
     * @param stripsDecodedSpace whether decoding removes one space from the start of the text
     */
    public record Options(
            Spelling spelling,
            Normalizer normalizer,
            WordSplit split,
            PrefixSpace prefixSpace,
            boolean ignoreMerges,
            boolean stripsDecodedSpace) {
        public Options {
            boolean hasWords = split != WordSplit.NONE;
            if (hasWords != (spelling == Spelling.BYTES)
                    || (!hasWords && (ignoreMerges || prefixSpace == PrefixSpace.BEFORE_WORD))) {
                throw new IllegalArgumentException("only byte-level BPE has words, and it needs a split pattern");
            }
        }
    }

    /** The matchers for added tokens, applied before and after normalization. */
    private record AddedTokenMatchers(AddedTokens unnormalized, AddedTokens normalized) {}

    private final Options options;
    private final BpeTables tables;
    private final AddedTokenMatchers allMatchers;
    private final AddedTokenMatchers withoutAddedTokens;
    private final TokenTexts texts;
    /** A stack, so that a single caller always gets the same caches. */
    private final Deque<WordEncoder> encoderPool = new ConcurrentLinkedDeque<>();

    /**
     * Builds a tokenizer.
     *
     * @param vocabulary the model's tokens, with distinct IDs below {@link #MAX_IDS}. Bytes without a token are dropped. See {@link Spelling#isComplete}
     * @param merges at most {@link #MAX_MERGES} well-formed pairs. See {@link Spelling#supports}
     * @param added the added tokens in file order, with distinct texts
     * @throws IllegalArgumentException if either token of a merge, or their concatenation, is not in the vocabulary
     */
    public BpeEncoder(Options options, Vocabulary vocabulary, MergeList merges, List<AddedToken> added) {
        this.options = options;
        boolean inSegments = findsTokensInSegments(options, added);
        Alphabet alphabet = options.spelling().alphabet(vocabulary);
        tables = BpeTables.of(vocabulary, alphabet, merges, options.split(), inSegments ? added : List.of());
        texts = new TokenTexts(vocabulary, added);
        allMatchers = matchers(inSegments ? List.of() : added, options.normalizer());
        withoutAddedTokens = matchers(List.of(), options.normalizer());
    }

    /**
     * Gemma's line breaks are added tokens, and splitting a text at each of them is slow. A segment can hold added tokens
     * if they neither depend on the text around them nor change how it is encoded.
     */
    private static boolean findsTokensInSegments(Options options, List<AddedToken> added) {
        return options.split() == WordSplit.NONE
                && options.normalizer() == Normalizer.METASPACE
                && options.prefixSpace() == PrefixSpace.NOWHERE
                && added.stream().noneMatch(t -> t.normalized() || t.singleWord() || t.leftStrip() || t.rightStrip());
    }

    private static AddedTokenMatchers matchers(List<AddedToken> added, Normalizer normalizer) {
        AddedTokenMatchers matchers = new AddedTokenMatchers(new AddedTokens(), new AddedTokens());
        for (AddedToken token : added) {
            byte[] content = token.content().getBytes(StandardCharsets.UTF_8);
            if (token.normalized()) {
                matchers.normalized().add(token, normalize(normalizer, content, 0, content.length));
            } else {
                matchers.unnormalized().add(token, content);
            }
        }
        return matchers;
    }

    private static byte[] normalize(Normalizer normalizer, byte[] text, int from, int to) {
        return switch (normalizer) {
            case NONE -> Arrays.copyOfRange(text, from, to);
            case NFC -> CanonicalComposition.of(text, from, to);
            case METASPACE -> CharacterSymbols.replaceSpaces(text, from, to);
            case PREFIXED_METASPACE ->
                CharacterSymbols.replaceSpaces(Utf8.withPrefix(' ', text, from, to), 0, to - from + 1);
        };
    }

    /** Encodes a text, which must be valid Unicode. */
    public int[] encode(String text) {
        return encode(text, true);
    }

    /** Appends the IDs of {@code utf8[from, to)}, which must be valid UTF-8. */
    public void encode(byte[] utf8, int from, int to, IdBuffer ids) {
        encode(utf8, from, to, true, ids);
    }

    /** Encodes a text, treating added tokens as ordinary characters. */
    public int[] encodeLiterally(String text) {
        return encode(text, false);
    }

    private int[] encode(String text, boolean findsTokens) {
        byte[] utf8 = text.getBytes(StandardCharsets.UTF_8);
        IdBuffer ids = new IdBuffer();
        encode(utf8, 0, utf8.length, findsTokens, ids);
        return ids.toArray();
    }

    private void encode(byte[] text, int from, int to, boolean findsTokens, IdBuffer ids) {
        WordEncoder pooled = encoderPool.poll();
        WordEncoder words = pooled == null ? new WordEncoder(tables, options) : pooled;
        if (!findsTokens || tables.segmentTokens().isEmpty()) {
            splitAtTokens(text, from, to, findsTokens ? allMatchers : withoutAddedTokens, words, ids);
        } else if (from < to) {
            words.encode(text, from, to, true, ids);
        }
        encoderPool.push(words);
    }

    private void splitAtTokens(
            byte[] text, int from, int to, AddedTokenMatchers matchers, WordEncoder words, IdBuffer ids) {
        int firstId = ids.size();
        AddedTokens.PlainText plain =
                (piece, start, end) -> encodePlain(piece, start, end, ids.size() == firstId, words, ids);
        AddedTokens.PlainText unnormalized =
                (piece, start, end) -> normalizeAndSplit(piece, start, end, matchers.normalized(), ids, plain);
        matchers.unnormalized().split(text, from, to, ids, unnormalized);
    }

    private void normalizeAndSplit(
            byte[] text, int from, int to, AddedTokens tokens, IdBuffer ids, AddedTokens.PlainText plain) {
        Normalizer normalizer = options.normalizer();
        // The alphabet reads a space as U+2581, so only added tokens need the replacement.
        boolean changes = normalizer == Normalizer.NFC
                ? CanonicalComposition.mayChange(text, from, to)
                : normalizer != Normalizer.NONE && !tokens.isEmpty();
        if (changes) {
            byte[] normalized = normalize(normalizer, text, from, to);
            tokens.split(normalized, 0, normalized.length, ids, plain);
        } else if (normalizer == Normalizer.PREFIXED_METASPACE) {
            plain.accept(Utf8.withPrefix(' ', text, from, to), 0, to - from + 1);
        } else {
            tokens.split(text, from, to, ids, plain);
        }
    }

    private void encodePlain(byte[] text, int from, int to, boolean isAtStart, WordEncoder words, IdBuffer ids) {
        PrefixSpace prefix = options.prefixSpace();
        if ((prefix == PrefixSpace.BEFORE_TEXT || (prefix == PrefixSpace.AT_START && isAtStart))
                && !beginsWithSpace(text, from)) {
            words.encode(Utf8.withPrefix(' ', text, from, to), 0, to - from + 1, false, ids);
        } else {
            words.encode(text, from, to, false, ids);
        }
    }

    private boolean beginsWithSpace(byte[] text, int from) {
        return text[from] == ' '
                || (options.spelling() == Spelling.CHARACTERS && CharacterSymbols.beginsWithMetaspace(text, from));
    }

    /**
     * Decodes token IDs. Unknown IDs are skipped, and invalid UTF-8 becomes U+FFFD.
     *
     * @param skipSpecial whether to omit special tokens
     */
    public String decode(int[] ids, boolean skipSpecial) {
        String text = tables.alphabet().decode(texts.of(ids, skipSpecial));
        return options.stripsDecodedSpace() && text.startsWith(" ") ? text.substring(1) : text;
    }

    /** The size in bytes of the caches that no call is using. */
    long cacheBytes() {
        return encoderPool.stream().mapToLong(WordEncoder::cacheBytes).sum();
    }
}

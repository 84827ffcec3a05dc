package org.steelworks.text.tokens;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.IntStream;
import org.steelworks.text.bpe.BpeEncoder;
import org.steelworks.text.bpe.IdBuffer;
import org.steelworks.text.chat.ChatRenderer;
import org.steelworks.text.chat.ModelTemplate;
import org.steelworks.text.chat.ReasoningTags;
import org.steelworks.text.chat.SpecialTokenMatcher;
import org.steelworks.text.chat.template.value.MarkedText;

/**
 * Converts between text and token IDs, exactly as transformers does with the same files. Only {@link #encodePrompt}
 * adds special tokens. Special-token strings in a text become their IDs. Nothing is truncated or padded.
 *
 * <p>It loads a folder with {@code tokenizer.json}, or with {@code vocab.json}, {@code merges.txt} and
 * {@code tokenizer_config.json}, and needs no network. It is thread-safe, and calls run concurrently. The files alone
 * determine whether the built-in encoder or the Hugging Face library is used (see {@link #engine}). The library holds
 * native memory until {@link #close}.
 */
public final class Tokenizer implements AutoCloseable {
    private static final String GPT2_END = "<|endoftext|>";

    private final TokenizerFolder folder;
    private final TokenizerIdentity identity;
    /** The identity without the {@link ListedTokens}, if they change it. Earlier releases stored its digest. */
    private final Optional<TokenizerIdentity> earlier;

    private final TokenEngine engine;
    private final String engineReason;
    private final int[] promptPrefix;

    /** @param stated the definition without the listed tokens */
    private Tokenizer(TokenizerFolder folder, TokenizerDefinition stated, TokenizerDefinition definition)
            throws IOException {
        boolean hasListedTokens = !definition.equals(stated);
        EngineRule.Decision decision =
                EngineRule.decide(definition.frame(), definition.vocabulary(), definition.merges());
        this.folder = folder;
        this.identity = TokenizerIdentity.of(folder, definition, stated);
        this.earlier = hasListedTokens ? earlierIdentity(folder, stated) : Optional.empty();
        this.promptPrefix = PromptPrefix.of(folder, definition);
        this.engineReason = decision.reason();
        this.engine = engine(folder, definition, decision, hasListedTokens);
    }

    /**
     * Reads the tokenizer of a folder.
     *
     * @throws java.nio.file.NoSuchFileException when there is no such folder
     * @throws InvalidTokenizer when files are missing or wrong; the message names the file
     */
    public static Tokenizer open(Path path) throws IOException {
        TokenizerFolder folder = new TokenizerFolder(path);
        TokenizerDefinition stated = DefinitionReader.stated(folder);
        return new Tokenizer(folder, stated, ListedTokens.merge(folder, stated));
    }

    /**
     * Reads a tokenizer as earlier releases did, to continue their work. It lacks the tokens that only
     * {@code tokenizer_config.json} lists, and has the {@link #earlierDigest}. A tokenizer that those releases
     * refused is read as {@link #open} does.
     */
    public static Tokenizer openWithoutListedTokens(Path path) throws IOException {
        TokenizerFolder folder = new TokenizerFolder(path);
        TokenizerDefinition stated = DefinitionReader.stated(folder);
        return earlierIdentity(folder, stated).isPresent() ? new Tokenizer(folder, stated, stated) : open(path);
    }

    private static Optional<TokenizerIdentity> earlierIdentity(TokenizerFolder folder, TokenizerDefinition stated)
            throws IOException {
        try {
            return Optional.of(TokenizerIdentity.of(folder, stated, stated));
        } catch (InvalidTokenizer e) {
            // Its end or padding token is a listed one, so earlier releases refused it.
            return Optional.empty();
        }
    }

    private static TokenEngine engine(
            TokenizerFolder folder,
            TokenizerDefinition definition,
            EngineRule.Decision decision,
            boolean hasListedTokens)
            throws IOException {
        if (decision instanceof EngineRule.BuiltIn builtIn) {
            try {
                BpeEncoder encoder =
                        new BpeEncoder(builtIn.steps(), definition.vocabulary(), definition.merges(), builtIn.added());
                return new BuiltInEngine(encoder, folder.toString());
            } catch (IllegalArgumentException e) {
                throw new InvalidTokenizer(
                        "tokenizer " + folder + ": " + e.getMessage() + "; copy the files again from their source", e);
            }
        }
        HuggingFaceEngine.Definition normal =
                () -> hasListedTokens ? mergedJson(folder, definition) : json(folder, definition);
        HuggingFaceEngine.Definition literal = () -> {
            ObjectNode changed = (ObjectNode) TokenizerFolder.JSON.readTree(normal.json());
            AddedTokensAsText.apply(changed, definition.vocabulary());
            return changed.toString();
        };
        return HuggingFaceEngine.load(normal, literal, folder.toString());
    }

    private static String mergedJson(TokenizerFolder folder, TokenizerDefinition definition) throws IOException {
        StringWriter json = new StringWriter();
        folder.copyDefinition(definition.frame().path(ListedTokens.ADDED_TOKENS), json);
        return json.toString();
    }

    private static String json(TokenizerFolder folder, TokenizerDefinition definition) throws IOException {
        if (folder.has(TokenizerFolder.TOKENIZER_JSON)) {
            return folder.text(TokenizerFolder.TOKENIZER_JSON);
        }
        ByteArrayOutputStream json = new ByteArrayOutputStream();
        definition.write(definition.frame(), json);
        return json.toString(StandardCharsets.UTF_8);
    }

    /**
     * Encodes a text without adding special tokens.
     *
     * @throws IllegalArgumentException if the text contains an unpaired surrogate
     */
    public int[] encode(String text) {
        return engine.encode(requireValid(text));
    }

    /**
     * Appends the IDs that {@link #encode(String)} gives for the text {@code utf8[offset, offset + length)}. The caller
     * must have checked that these bytes are valid UTF-8.
     */
    public void encode(byte[] utf8, int offset, int length, IdBuffer ids) {
        Objects.checkFromIndexSize(offset, length, utf8.length);
        engine.encode(utf8, offset, offset + length, ids);
    }

    /**
     * Encodes a plain prompt with the {@link #promptPrefix} prefix. A text that already starts with the BOS token gets
     * no second one. Chat templates write their own BOS token, so they use {@link #encode}.
     *
     * @throws IllegalArgumentException as in {@link #encode}
     */
    public int[] encodePrompt(String text) {
        int[] ids = encode(text);
        return promptPrefixLength(ids) == promptPrefix.length
                ? ids
                : IntStream.concat(IntStream.of(promptPrefix), IntStream.of(ids))
                        .toArray();
    }

    /** The IDs that transformers prepends to a text: the BOS token, if this tokenizer adds one. */
    public int[] promptPrefix() {
        return promptPrefix.clone();
    }

    /** The configured {@code bos_token}, whether or not prompts start with it. */
    public OptionalInt bos() throws IOException {
        String text = TokenizerFolder.tokenText(folder.config().path("bos_token"));
        if (text.isEmpty()) {
            text = TokenizerFolder.tokenText(folder.specialTokensMap().path("bos_token"));
        }
        Integer id = specialTokens().byText().get(text);
        return id == null ? OptionalInt.empty() : OptionalInt.of(id);
    }

    /**
     * Returns the end-of-document token: {@code eos_token}, or else the {@code eos_token_id} of the model's config.json
     * if that is a special token, or else {@code <|endoftext|>} if no other special token exists. GPT-2's files name no
     * {@code eos_token}.
     */
    public OptionalInt endOfText() throws IOException {
        if (specialTokens().eos().isPresent()) {
            return specialTokens().eos();
        }
        Map<String, Integer> special = specialTokens().byText();
        if (folder.has("config.json")) {
            JsonNode eosIds = folder.readObject("config.json").path("eos_token_id");
            int id = (eosIds.isArray() ? eosIds.path(0) : eosIds).asInt(-1);
            if (special.containsValue(id)) {
                return OptionalInt.of(id);
            }
        }
        return special.size() == 1 && special.containsKey(GPT2_END)
                ? OptionalInt.of(special.get(GPT2_END))
                : OptionalInt.empty();
    }

    /** The length of {@link #promptPrefix} if the IDs start with it, and otherwise 0. */
    public int promptPrefixLength(int[] ids) {
        int length = promptPrefix.length;
        return ids.length >= length && Arrays.equals(ids, 0, length, promptPrefix, 0, length) ? length : 0;
    }

    /**
     * Encodes a text, treating the strings of all added tokens, special or not, as plain text.
     *
     * @throws IllegalArgumentException as in {@link #encode}
     */
    public int[] encodeLiterally(String text) {
        return engine.encodeLiterally(requireValid(text));
    }

    /** Creates a renderer for a chat template, using this tokenizer's special and added tokens. */
    public ChatRenderer renderer(ModelTemplate template) {
        return new ChatRenderer(
                template, specialTokens().byText().keySet(), specialTokens().nonSpecialAdded());
    }

    /** The tags in which the model would reason. */
    public ReasoningTags reasoningTags() {
        return ReasoningTags.of(text -> specialTokens().byText().containsKey(text)
                || specialTokens().nonSpecialAdded().contains(text));
    }

    /** Encodes a rendered conversation. Special-token strings inside messages are encoded as plain text. */
    public int[] encodeChat(MarkedText text, SpecialTokenMatcher tokens) {
        List<SpecialTokenMatcher.Piece> pieces = tokens.split(text);
        return pieces.size() == 1
                ? ids(pieces.get(0))
                : pieces.stream()
                        .flatMapToInt(piece -> IntStream.of(ids(piece)))
                        .toArray();
    }

    private int[] ids(SpecialTokenMatcher.Piece piece) {
        return piece.isLiteral() ? encodeLiterally(piece.text()) : encode(piece.text());
    }

    private static String requireValid(String text) {
        int invalidIndex = unpairedSurrogate(text);
        if (invalidIndex >= 0) {
            throw new IllegalArgumentException("the text holds half of a surrogate pair at UTF-16 index " + invalidIndex
                    + ": it is not valid Unicode");
        }
        return text;
    }

    /**
     * Decodes token IDs. Invalid UTF-8 becomes U+FFFD.
     *
     * @param skipSpecial whether to omit special tokens
     */
    public String decode(int[] ids, boolean skipSpecial) {
        for (int i = 0; i < ids.length; i++) {
            if (ids[i] < 0) {
                throw new IllegalArgumentException("token id " + ids[i] + " at index " + i + " is negative");
            }
        }
        return engine.decode(ids, skipSpecial);
    }

    /** The raw bytes of a token, which may be an incomplete character. Empty for an unknown ID. */
    public byte[] bytes(int id) {
        return identity.bytes(id);
    }

    /** A sentence that states which engine is used, and why. */
    public String engine() {
        return engineReason;
    }

    /** The special and added tokens. */
    public SpecialTokens specialTokens() {
        return identity.special();
    }

    /** The special and added tokens that {@link #openWithoutListedTokens} finds. */
    public SpecialTokens earlierSpecialTokens() {
        return earlier.orElse(identity).special();
    }

    /**
     * Reads the chat template from the tokenizer's folder, if there is one.
     *
     * @throws InvalidTokenizer if the template's entry is malformed
     */
    public Optional<ChatTemplateText> chatTemplate() throws IOException {
        return ChatTemplateText.of(folder);
    }

    /** The number of distinct tokens including added ones, like {@code len(tokenizer)} in transformers. */
    public int vocabularySize() {
        return identity.size();
    }

    /** The largest ID that {@link #encode} can return. */
    public int largestId() {
        return identity.largestId();
    }

    /**
     * The largest ID except for trailing image tokens, and for tokens that only {@code tokenizer_config.json} lists. An
     * embedding table needs this many rows plus one.
     */
    public int largestTextId() {
        return identity.largestTextId();
    }

    /**
     * A SHA-256 digest of everything that affects encoding and decoding. It does not depend on the files' location or
     * formatting.
     */
    public String digest() {
        return identity.digest();
    }

    /** The digest that earlier releases computed. It differs only if {@code tokenizer_config.json} changes the tokens. */
    public String earlierDigest() {
        return earlier.orElse(identity).digest();
    }

    /**
     * Whether a stored digest belongs to this tokenizer. It also accepts digests of the same tokenizer as saved by
     * other library versions, or as read by earlier releases, which may differ from {@link #digest}.
     */
    public boolean hasDigest(String stored) {
        return digest().equals(stored)
                || earlier.filter(other -> other.matchesDigest(stored)).isPresent()
                || identity.matchesDigest(stored);
    }

    /** Index of the first UTF-16 unit that is half of a surrogate pair, or -1. */
    public static int unpairedSurrogate(String text) {
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (!Character.isSurrogate(c)) {
                continue;
            }
            if (Character.isHighSurrogate(c) && i + 1 < text.length() && Character.isLowSurrogate(text.charAt(i + 1))) {
                i++;
            } else {
                return i;
            }
        }
        return -1;
    }

    /** Releases the engine's resources once running calls have finished. Later calls fail. */
    @Override
    public void close() {
        engine.close();
    }

    @Override
    public String toString() {
        return "tokenizer " + folder;
    }
}

package org.steelworks.text.tokens;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.IntStream;
import org.steelworks.text.bpe.ByteLevelBpe;
import org.steelworks.text.chat.ChatRenderer;
import org.steelworks.text.chat.OwnTemplate;
import org.steelworks.text.chat.SpelledTokens;
import org.steelworks.text.chat.template.value.MarkedText;

/**
 * Turns text into token ids and back, exactly as transformers does with the same files: only {@link #encodePrompt} adds special
 * tokens, literal special strings inside a text become their ids, nothing is cut or padded.
 *
 * <p>Reads a folder with {@code tokenizer.json}, or with {@code vocab.json}, {@code merges.txt} and
 * {@code tokenizer_config.json}. Needs no network. Safe for any number of threads, which run side by side. Which of two
 * engines works is decided by the files alone ({@link #engine}); one of them owns native memory until {@link #close}.
 */
public final class Tokenizer implements AutoCloseable {
    private final TokenizerFolder folder;
    private final TokenizerIdentity identity;
    private final TokenEngine engine;
    private final String reason;
    private final int[] promptStart;

    private Tokenizer(
            TokenizerFolder folder, TokenizerIdentity identity, TokenEngine engine, String reason, int[] promptStart) {
        this.promptStart = promptStart;
        this.folder = folder;
        this.identity = identity;
        this.engine = engine;
        this.reason = reason;
    }

    /**
     * Reads the tokenizer of a folder.
     *
     * @throws java.nio.file.NoSuchFileException when there is no such folder
     * @throws InvalidTokenizer when files are missing or wrong; the message names the file
     */
    public static Tokenizer open(Path path) throws IOException {
        TokenizerFolder folder = new TokenizerFolder(path);
        TokenizerDefinition definition = DefinitionReader.read(folder);
        TokenizerIdentity identity = TokenizerIdentity.of(folder, definition);
        EngineRule.Decision decision =
                EngineRule.decide(definition.frame(), definition.vocabulary(), definition.merges());
        int[] promptStart = PromptStart.of(folder, definition);
        return new Tokenizer(folder, identity, engine(folder, definition, decision), decision.reason(), promptStart);
    }

    private static TokenEngine engine(
            TokenizerFolder folder, TokenizerDefinition definition, EngineRule.Decision decision) throws IOException {
        if (decision instanceof EngineRule.ByteLevel known) {
            try {
                ByteLevelBpe encoder =
                        new ByteLevelBpe(known.steps(), definition.vocabulary(), definition.merges(), known.added());
                return new ByteLevelEngine(encoder, folder.toString());
            } catch (IllegalArgumentException e) {
                throw new InvalidTokenizer(
                        "tokenizer " + folder + ": " + e.getMessage() + "; copy the files again from their source", e);
            }
        }
        LibraryEngine.Definition whole = () -> json(folder, definition);
        LibraryEngine.Definition literal = () -> {
            ObjectNode changed = (ObjectNode) TokenizerFolder.JSON.readTree(whole.json());
            AddedTokensAsText.apply(changed, definition.vocabulary());
            return changed.toString();
        };
        return LibraryEngine.load(whole, literal, folder.toString());
    }

    private static String json(TokenizerFolder folder, TokenizerDefinition definition) throws IOException {
        if (folder.has(TokenizerFolder.WHOLE)) {
            return folder.text(TokenizerFolder.WHOLE);
        }
        ByteArrayOutputStream json = new ByteArrayOutputStream();
        definition.write(definition.frame(), json);
        return json.toString(StandardCharsets.UTF_8);
    }

    /**
     * The ids of a text.
     *
     * @throws IllegalArgumentException when the text holds half of a surrogate pair, which no encoding can express
     */
    public int[] encode(String text) {
        return engine.encode(valid(text));
    }

    /**
     * The ids of a plain prompt: {@link #promptStart}, then those of the text. A text that spells its own BOS token gets no
     * second one. Chat templates write theirs, and shards have none, so both use {@link #encode}.
     *
     * @throws IllegalArgumentException as {@link #encode}
     */
    public int[] encodePrompt(String text) {
        int[] ids = encode(text);
        return promptStartIn(ids) == promptStart.length
                ? ids
                : IntStream.concat(IntStream.of(promptStart), IntStream.of(ids)).toArray();
    }

    /** The ids that transformers puts before a text: the BOS token where this tokenizer adds one. */
    public int[] promptStart() {
        return promptStart.clone();
    }

    /** The special token that its folder names {@code bos_token}, whether or not prompts start with it. */
    public OptionalInt bos() throws IOException {
        String text = TokenizerFolder.tokenText(folder.config().path("bos_token"));
        if (text.isEmpty()) {
            text = TokenizerFolder.tokenText(folder.specialTokensMap().path("bos_token"));
        }
        Integer id = special().byText().get(text);
        return id == null ? OptionalInt.empty() : OptionalInt.of(id);
    }

    /** The token that ends a document: its {@code eos_token}, or else the special token that the model in its folder names. */
    public OptionalInt endOfText() throws IOException {
        if (special().eos().isPresent() || !folder.has("config.json")) {
            return special().eos();
        }
        JsonNode named = folder.object("config.json").path("eos_token_id");
        int id = (named.isArray() ? named.path(0) : named).asInt(-1);
        return special().byText().containsValue(id) ? OptionalInt.of(id) : OptionalInt.empty();
    }

    /** How many ids at the beginning are {@link #promptStart}: all of it, or 0. */
    public int promptStartIn(int[] ids) {
        int length = promptStart.length;
        return ids.length >= length && Arrays.equals(ids, 0, length, promptStart, 0, length) ? length : 0;
    }

    /**
     * The ids of a text as its reader sees it: where it spells an added token, special or not, it gets the
     * ids of these letters.
     *
     * @throws IllegalArgumentException as {@link #encode}
     */
    public int[] encodeLiterally(String text) {
        return engine.encodeLiterally(valid(text));
    }

    /** A chat template with the added tokens of this tokenizer. */
    public ChatRenderer renderer(OwnTemplate template) {
        return new ChatRenderer(template, special().byText().keySet(), special().ordinary());
    }

    /** The ids of a rendered conversation. A special token that a message spells is encoded as text. */
    public int[] encodeChat(MarkedText text, SpelledTokens tokens) {
        List<SpelledTokens.Piece> pieces = tokens.cut(text);
        return pieces.size() == 1
                ? ids(pieces.get(0))
                : pieces.stream()
                        .flatMapToInt(piece -> IntStream.of(ids(piece)))
                        .toArray();
    }

    private int[] ids(SpelledTokens.Piece piece) {
        return piece.isLiteral() ? encodeLiterally(piece.text()) : encode(piece.text());
    }

    private static String valid(String text) {
        int broken = unpairedSurrogate(text);
        if (broken >= 0) {
            throw new IllegalArgumentException(
                    "the text holds half of a surrogate pair at UTF-16 index " + broken + ": it is not valid Unicode");
        }
        return text;
    }

    /**
     * The text of ids; bytes that are no UTF-8 become U+FFFD.
     *
     * @param skipSpecial leaves special tokens out
     */
    public String decode(int[] ids, boolean skipSpecial) {
        for (int i = 0; i < ids.length; i++) {
            if (ids[i] < 0) {
                throw new IllegalArgumentException("token id " + ids[i] + " at index " + i + " is negative");
            }
        }
        return engine.decode(ids, skipSpecial);
    }

    /** The bytes that one token stands for, which may be a part of a character; empty where there is no such token. */
    public byte[] bytes(int id) {
        return identity.bytes(id);
    }

    /** Which engine works and why, as a sentence. */
    public String engine() {
        return reason;
    }

    /** Ids with a meaning beside their text. */
    public SpecialTokens special() {
        return identity.special();
    }

    /**
     * The chat template that lies with it, if any. Reads the folder.
     *
     * @throws InvalidTokenizer when its place holds something else
     */
    public Optional<ChatTemplateText> chatTemplate() throws IOException {
        return ChatTemplateText.of(folder);
    }

    /** Distinct tokens, added ones included: what transformers calls the length of the tokenizer. */
    public int vocabularySize() {
        return identity.size();
    }

    /** The largest id that {@link #encode} can give; an embedding needs one row more. */
    public int largestId() {
        return identity.largestId();
    }

    /** SHA-256 over all that decides on ids and text: equal content gives equal digests wherever and however kept. */
    public String digest() {
        return identity.digest();
    }

    /**
     * Whether a digest that was kept somewhere is this tokenizer's. Also true for one that was made of the same tokenizer as
     * another version of its library saved it, where {@link #digest} may differ.
     */
    public boolean hasDigest(String kept) {
        return identity.isOf(kept);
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

    /** Frees what the engine owns once running calls are done; later calls fail. */
    @Override
    public void close() {
        engine.close();
    }

    @Override
    public String toString() {
        return "tokenizer " + folder;
    }
}

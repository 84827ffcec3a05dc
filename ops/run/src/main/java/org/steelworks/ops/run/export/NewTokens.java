package org.steelworks.ops.run.export;

import static org.steelworks.text.tokens.TokenizerDifference.quoted;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.steelworks.checkpoint.edit.ExtendedRows;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.eval.inference.ModelConventions;
import org.steelworks.eval.inference.ModelFolder;
import org.steelworks.text.chat.SpecialTokenMatcher;
import org.steelworks.text.tokens.Tokenizer;
import org.steelworks.text.tokens.TokenizerDifference;
import org.steelworks.text.tokens.TokenizerExtension;

/** The tokens of {@code --add-tokens}, with the pieces that each had before. Blocks on disk I/O. Not thread-safe. */
final class NewTokens {
    /** Far more than the text of the largest vocabularies. */
    private static final int MAX_BYTES = 16 << 20;

    private static final int MAX_EXAMPLES = 3;

    private final Path original;
    private final TokenizerExtension extension;
    private final int firstId;
    private final Consumer<String> log;
    private final List<String> texts = new ArrayList<>();
    private final List<int[]> pieces = new ArrayList<>();

    private NewTokens(Path tokenizer, Consumer<String> log) throws IOException {
        this.original = tokenizer;
        this.extension = new TokenizerExtension(tokenizer);
        this.firstId = extension.nextId();
        this.log = log;
    }

    /**
     * Reads a token from each line that is not blank. Lines that repeat an earlier one, or that are tokens already, are
     * skipped with a warning.
     *
     * @param tokenizer the model's tokenizer folder, or null if none was found
     * @throws IllegalArgumentException if a line cannot be a token, or if none is new
     */
    static NewTokens read(Path file, Path tokenizer, ModelFolder model, Consumer<String> log) throws IOException {
        List<String> lines = lines(file);
        if (tokenizer == null) {
            throw new NoSuchFileException("--add-tokens needs a tokenizer, and none was found for " + model.name()
                    + ": give one with --tokenizer");
        }
        NewTokens tokens = new NewTokens(tokenizer, log);
        List<String> skipped = new ArrayList<>();
        try (Tokenizer before = Tokenizer.open(tokenizer)) {
            SpecialTokenMatcher special =
                    new SpecialTokenMatcher(before.specialTokens().byText().keySet());
            for (int index = 0; index < lines.size(); index++) {
                String text = lines.get(index);
                if (text.isBlank()) {
                    continue;
                }
                int[] ids = before.encode(text);
                if (tokens.extension.has(text)
                        || (ids.length == 1 && before.decode(ids, false).equals(text))) {
                    skipped.add(text);
                    continue;
                }
                String where = file + ", line " + (index + 1) + ": " + quoted(text);
                Optional<String> inside = special.firstIn(text);
                if (inside.isPresent()) {
                    throw new IllegalArgumentException(where + " contains the special token " + quoted(inside.get())
                            + ", and would replace it in prompts: remove the line");
                }
                if (ids.length == 0
                        || Arrays.stream(ids).anyMatch(id -> id >= model.spec().vocabSize())) {
                    throw new IllegalArgumentException(
                            where + " has no pieces whose rows could be averaged: remove the line");
                }
                tokens.extension.add(text);
                tokens.texts.add(text);
                tokens.pieces.add(ids);
            }
        }
        if (tokens.texts.isEmpty()) {
            throw new IllegalArgumentException(file + " has no new token"
                    + (skipped.isEmpty() ? "" : ", because the tokenizer already has " + examples(skipped))
                    + ": write one on each line, or leave out --add-tokens");
        }
        if (!skipped.isEmpty()) {
            log.accept("warning: skipped lines of " + file + " that are repeated or already in the vocabulary: "
                    + examples(skipped));
        }
        return tokens;
    }

    private static List<String> lines(Path file) throws IOException {
        if (!Files.exists(file) || Files.isDirectory(file)) {
            throw new NoSuchFileException(
                    "--add-tokens " + file + ": there is no such file; give a text file with one token on each line");
        }
        try (InputStream in = Files.newInputStream(file)) {
            byte[] bytes = in.readNBytes(MAX_BYTES + 1);
            if (bytes.length > MAX_BYTES) {
                throw new IllegalArgumentException(file + " is larger than " + (MAX_BYTES >> 20)
                        + " MiB: give a file with one token on each line");
            }
            return StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(bytes))
                    .toString()
                    .replaceFirst("^\uFEFF", "")
                    .lines()
                    .toList();
        } catch (CharacterCodingException e) {
            throw new IllegalArgumentException(file + " is not UTF-8 text: save it in that encoding", e);
        }
    }

    private static String examples(List<String> texts) {
        return texts.stream()
                        .limit(MAX_EXAMPLES)
                        .map(TokenizerDifference::quoted)
                        .collect(Collectors.joining(", "))
                + (texts.size() > MAX_EXAMPLES ? " and " + (texts.size() - MAX_EXAMPLES) + " more" : "");
    }

    /** Returns the model with rows for the tokens, and writes its tokenizer into an empty folder. */
    ModelFolder addTo(ModelFolder model, Path folder) throws IOException {
        ExtendedRows rows = new ExtendedRows(model.spec(), model.source(), firstId, pieces);
        ModelSpec spec = rows.spec();
        int firstUntrained = UntrainedTokens.find(model, original)
                .map(UntrainedTokens::firstId)
                .orElse(firstId);
        extension.configure(
                UntrainedTokens.KEY,
                new UntrainedTokens(firstUntrained, extension.nextId() - firstUntrained).toJson(spec, rows));
        extension.write(folder);
        check(folder);
        ModelFolder extended = model.derive(spec, rows, model.provenance());
        ModelConventions.of(model, original).withTokenizer(folder, spec).withTokenIds(spec).endIds().stream()
                .filter(rows::isNew)
                .forEach(id -> log.accept("warning: the new token " + quoted(texts.get(id - firstId)) + " has the id "
                        + id + ", at which the model ends a text: correct eos_token_id in the export's config.json"
                        + " and generation_config.json"));
        return extended;
    }

    private void check(Path folder) throws IOException {
        List<String> garbled = new ArrayList<>();
        try (Tokenizer after = Tokenizer.open(folder)) {
            for (int index = 0; index < texts.size(); index++) {
                String text = texts.get(index);
                int[] id = {firstId + index};
                if (!Arrays.equals(after.encode(text), id)) {
                    throw new IllegalArgumentException("tokenizer " + original + " would not give " + quoted(text)
                            + " the next free id " + id[0] + ", which happens if its ids have gaps: add the tokens with"
                            + " add_tokens and resize_token_embeddings of transformers instead");
                }
                if (!after.decode(id, false).strip().equals(text.strip())) {
                    garbled.add(text);
                }
            }
        }
        if (!garbled.isEmpty()) {
            log.accept("warning: this tokenizer decodes some new tokens to other text, also in transformers, because"
                    + " it uses their letters for bytes or spaces. Leave them out if the model must generate them: "
                    + examples(garbled));
        }
    }

    /** The line for the model card. */
    String description() {
        int last = firstId + texts.size() - 1;
        return "added "
                + (last == firstId ? "1 token with the id " : texts.size() + " tokens with the ids " + firstId + "-")
                + last + ". Their rows are the means of their earlier pieces, and need full fine-tuning";
    }
}

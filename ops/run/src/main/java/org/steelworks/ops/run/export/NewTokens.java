package org.steelworks.ops.run.export;

import static org.steelworks.text.tokens.TokenizerDifference.quoted;

import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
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

/**
 * The tokens of {@code --add-tokens} and {@code --add-special-tokens}, with the pieces that each had before. Blocks on
 * disk I/O. Not thread-safe.
 */
final class NewTokens {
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
     * Reads the ordinary tokens, and then the special ones. Lines that repeat an earlier one, or that are tokens
     * already, are skipped with a warning.
     *
     * @param tokenizer the model's tokenizer folder, or null if none was found
     * @throws IllegalArgumentException if a line cannot be a token, or if none is new
     */
    static NewTokens read(ModelEdits edits, Path tokenizer, ModelFolder model, Consumer<String> log)
            throws IOException {
        List<TokenListFile> files = new ArrayList<>();
        if (edits.tokens().isPresent()) {
            files.add(TokenListFile.read(edits.tokens().get(), false));
        }
        if (edits.specialTokens().isPresent()) {
            files.add(TokenListFile.read(edits.specialTokens().get(), true));
        }
        if (tokenizer == null) {
            throw new NoSuchFileException(files.get(0).option() + " needs a tokenizer, and none was found for "
                    + model.name() + ": give one with --tokenizer");
        }
        NewTokens tokens = new NewTokens(tokenizer, log);
        try (Tokenizer before = Tokenizer.open(tokenizer)) {
            for (TokenListFile file : files) {
                Set<String> special =
                        new HashSet<>(before.specialTokens().byText().keySet());
                files.stream()
                        .filter(other -> other.special() && !file.special())
                        .flatMap(other -> other.lines().stream())
                        .filter(line -> !tokens.isKnown(line.text(), before))
                        .forEach(line -> special.add(line.text()));
                tokens.add(
                        file,
                        before,
                        new SpecialTokenMatcher(special),
                        model.spec().vocabSize());
            }
        }
        return tokens;
    }

    private boolean isKnown(String text, Tokenizer before) {
        int[] ids = before.encode(text);
        return extension.has(text)
                || (ids.length == 1 && before.decode(ids, false).equals(text));
    }

    /** @param special the tokens that no line may contain */
    private void add(TokenListFile file, Tokenizer before, SpecialTokenMatcher special, int rows) {
        int earlier = texts.size();
        List<String> skipped = new ArrayList<>();
        for (TokenListFile.Line line : file.lines()) {
            String text = line.text();
            if (isKnown(text, before)) {
                skipped.add(text);
                continue;
            }
            Optional<String> inside = special.firstIn(text);
            if (inside.isPresent()) {
                throw new IllegalArgumentException(file.describe(line) + " contains the special token "
                        + quoted(inside.get()) + ", and would replace it in prompts: remove the line");
            }
            int[] ids = before.encode(text);
            if (ids.length == 0 || Arrays.stream(ids).anyMatch(id -> id >= rows)) {
                throw new IllegalArgumentException(
                        file.describe(line) + " has no pieces whose rows could be averaged: remove the line");
            }
            extension.add(text, file.special());
            texts.add(text);
            pieces.add(ids);
        }
        List<String> added = texts.subList(earlier, texts.size());
        if (added.isEmpty()) {
            throw new IllegalArgumentException(file.path() + " has no new token"
                    + (skipped.isEmpty() ? "" : ", because the tokenizer already has " + examples(skipped))
                    + ": write one on each line, or leave out " + file.option());
        }
        if (!skipped.isEmpty()) {
            log.accept("warning: skipped lines of " + file.path() + " that are repeated or already in the vocabulary: "
                    + examples(skipped) + (file.special() ? ". A token that is not special stays so" : ""));
        }
        List<String> spaced =
                added.stream().filter(TokenListFile::endsWithSpace).toList();
        if (!spaced.isEmpty()) {
            log.accept("warning: lines of " + file.path() + " have trailing spaces, which belong to their tokens: "
                    + examples(spaced)
                    + ". Such a token matches only with its spaces; remove them if that is not meant");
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
            throw new IllegalArgumentException("this tokenizer would decode some new tokens to other text, also in"
                    + " transformers, because it uses their letters for bytes or spaces. Remove their lines: "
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

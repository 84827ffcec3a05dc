package org.steelworks.data.clean.recipe;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import org.steelworks.text.fasttext.FastTextClassifier;
import org.steelworks.text.ngram.LanguageModel;
import org.steelworks.text.piece.InvalidPieceModel;
import org.steelworks.text.piece.SentencePieces;

/**
 * Opens user-supplied model files. An unusable file causes an {@link IllegalArgumentException} with its name and the
 * reason.
 */
final class ModelFiles {
    private static final Pattern LANGUAGE = Pattern.compile("[\\w-]+");
    private static final long MAX_SENTENCEPIECE_BYTES = 256L << 20;

    private ModelFiles() {}

    /** Returns the {@code lang} parameter, after checking that it is safe to use in a file name. */
    static String language(Arguments arguments) {
        String lang = arguments.getString("lang");
        if (!LANGUAGE.matcher(lang).matches()) {
            throw new IllegalArgumentException(
                    "lang \"" + lang + "\" is not a language code; write one such as zh or en");
        }
        return lang;
    }

    static SentencePieces loadSentencePiece(Path file) {
        try {
            // The file is read into memory. Published models are about a megabyte.
            if (Files.size(file) > MAX_SENTENCEPIECE_BYTES) {
                throw new IllegalArgumentException(file + ": not a SentencePiece model: it has " + Files.size(file)
                        + " bytes, and at most " + MAX_SENTENCEPIECE_BYTES + " are supported");
            }
            return SentencePieces.of(Files.readAllBytes(file));
        } catch (InvalidPieceModel e) {
            throw new IllegalArgumentException(file + ": " + e.getMessage(), e);
        } catch (IOException e) {
            throw unreadable(file, e);
        }
    }

    static LanguageModel loadKenLm(Path file) {
        try {
            return LanguageModel.open(file, modelMemoryBudget());
        } catch (IOException e) {
            throw unreadable(file, e);
        }
    }

    static FastTextClassifier loadFastText(Path file) {
        try {
            return FastTextClassifier.open(file, modelMemoryBudget());
        } catch (IOException e) {
            throw unreadable(file, e);
        }
    }

    /** The heap budget of a model: half of the free heap. The rest is for documents. */
    private static long modelMemoryBudget() {
        Runtime runtime = Runtime.getRuntime();
        return (runtime.maxMemory() - runtime.totalMemory() + runtime.freeMemory()) / 2;
    }

    private static IllegalArgumentException unreadable(Path file, IOException e) {
        String message = String.valueOf(e.getMessage());
        return new IllegalArgumentException(
                message.startsWith(file.toString()) ? message : file + " cannot be read: " + message, e);
    }
}

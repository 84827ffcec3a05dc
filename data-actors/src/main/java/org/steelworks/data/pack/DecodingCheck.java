package org.steelworks.data.pack;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.steelworks.data.read.input.DisplayName;
import org.steelworks.data.shard.foreign.IdSample;
import org.steelworks.data.shard.foreign.InvalidTokens;
import org.steelworks.data.shard.foreign.TokenArray;
import org.steelworks.text.tokens.Tokenizer;

/**
 * Decodes samples of binary token files. A file that gives no text may hold unusual data on purpose, so it is refused
 * only if a folder supplied it and another file gives text.
 */
final class DecodingCheck {
    /** Bounds the work. The files are chosen evenly by size, because side files are smaller than the tokens. */
    private static final int MAX_FILES = 32;

    private static final int MIN_IDS = 24;
    /** Random bytes give about 50 % of control characters and invalid UTF-8, and text almost none. */
    private static final double MAX_UNREADABLE_SHARE = 0.2;
    /** Prose and code have an id that is several times as frequent as this, such as a comma. */
    private static final double MIN_TOP_SHARE = 0.01;

    private DecodingCheck() {}

    /** Returns a warning, or throws {@link InvalidTokens}. */
    static Optional<String> check(List<InputFiles.Input> inputs, Tokenizer tokenizer) throws IOException {
        List<InputFiles.Input> arrays = inputs.stream()
                .filter(file -> file.array().isPresent())
                .sorted(Comparator.comparingLong(InputFiles.Input::bytes))
                .toList();
        List<InputFiles.Input> texts = new ArrayList<>();
        List<InputFiles.Input> others = new ArrayList<>();
        int count = Math.min(arrays.size(), MAX_FILES);
        int vocabularySize = tokenizer.vocabularySize();
        for (int i = 0; i < count; i++) {
            InputFiles.Input file = arrays.get((int) ((long) i * (arrays.size() - 1) / Math.max(1, count - 1)));
            TokenArray array = file.array().orElseThrow();
            IdSample sample = IdSample.of(array);
            // The conversion refuses an unknown id, and knows its position.
            if (sample.size() >= MIN_IDS && sample.allMatch(id -> id >= 0 && id < vocabularySize)) {
                (isText(sample.ids(), tokenizer) ? texts : others).add(file);
            }
        }
        String cause = ": it holds other numbers, or another tokenizer made it; ";
        for (InputFiles.Input file : others) {
            if (!file.named() && !texts.isEmpty()) {
                throw new InvalidTokens(DisplayName.of(file.path()) + " does not decode to text, unlike "
                        + DisplayName.of(texts.get(texts.size() - 1).path()) + cause
                        + "move it out of the folder, or name the files to pack with --in");
            }
        }
        return others.stream()
                .findFirst()
                .map(file -> "warning: " + DisplayName.of(file.path()) + " does not decode to text" + cause
                        + "check --in and --tokenizer");
    }

    private static boolean isText(int[] ids, Tokenizer tokenizer) {
        // Zeros may be padding.
        String text = tokenizer.decode(Arrays.stream(ids).filter(id -> id != 0).toArray(), true);
        int unreadable = 0;
        int digits = 0;
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            unreadable += c == '\uFFFD' || (Character.isISOControl(c) && "\t\n\r\f\033".indexOf(c) < 0) ? 1 : 0;
            digits += Character.isDigit(c) ? 1 : 0;
        }
        // Numbers may use all their tokens equally often.
        return unreadable <= MAX_UNREADABLE_SHARE * text.length()
                && (2 * digits > text.length() || hasFrequentId(ids, tokenizer.vocabularySize()));
    }

    private static boolean hasFrequentId(int[] ids, int vocabularySize) {
        int[] counts = new int[vocabularySize];
        for (int id : ids) {
            if (++counts[id] >= MIN_TOP_SHARE * ids.length) {
                return true;
            }
        }
        return false;
    }
}

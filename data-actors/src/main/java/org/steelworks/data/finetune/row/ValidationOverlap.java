package org.steelworks.data.finetune.row;

import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.LongStream;

/** Counts the validation rows whose question is also trained on. It keeps eight bytes for each row. Not thread-safe. */
public final class ValidationOverlap {
    private final LongStream.Builder trained = LongStream.builder();
    private final LongStream.Builder validated = LongStream.builder();
    private final boolean hasValidationFiles;

    public ValidationOverlap(boolean hasValidationFiles) {
        this.hasValidationFiles = hasValidationFiles;
    }

    public void add(long questionHash, boolean isTrain) {
        if (hasValidationFiles) {
            (isTrain ? trained : validated).add(questionHash);
        }
    }

    /** Call once, after the last row. */
    public Optional<String> warning() {
        long[] training = trained.build().sorted().toArray();
        long[] validation = validated.build().toArray();
        long shared = LongStream.of(validation)
                .filter(hash -> Arrays.binarySearch(training, hash) >= 0)
                .count();
        return shared == 0
                ? Optional.empty()
                : Optional.of(String.format(
                        Locale.ROOT,
                        "%,d of %,d validation rows start with a question that is also trained on, so validation"
                                + " scores may look too good. Remove them from one of the two sets",
                        shared,
                        validation.length));
    }
}

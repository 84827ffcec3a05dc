package org.steelworks.data.read.record;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/** A data set split. It is recognized by keywords, which include those of the Hugging Face {@code datasets} library. */
public enum Split {
    TEST("test", "testing", "eval", "evaluation", "testset", "testdata", "evalset", "holdout", "heldout", "测试集"),
    VALIDATION("validation", "valid", "dev", "val", "validset", "devset", "valset", "验证集"),
    TRAIN("train", "training", "trainset", "traindata", "训练集"),
    /** The name has no keyword. */
    OTHER;

    private final List<String> keywords;

    Split(String... keywords) {
        this.keywords = List.of(keywords);
    }

    /**
     * Infers the split from a name such as {@code train_sft} or {@code Test-01.csv}. Test and validation keywords take
     * precedence over training keywords.
     */
    public static Split of(String name) {
        List<String> words = words(name.replaceAll("(?i)(h[eo]ld)[-_ ]out", "$1out"));
        return Arrays.stream(values())
                .filter(split -> split.keywords.stream().anyMatch(words::contains))
                .findFirst()
                .orElse(OTHER);
    }

    /** The words of a name or path, in lower case. */
    public static List<String> words(String name) {
        return List.of(name.toLowerCase(Locale.ROOT).split("[-._ /0-9]+", -1));
    }

    /** The name that {@code datasets} gives this split. */
    public String key() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** Returns whether this is a test or validation split. */
    public boolean isHeldOut() {
        return this == TEST || this == VALIDATION;
    }
}

package org.steelworks.eval.task;

import java.util.Arrays;
import java.util.stream.Collectors;

/** The prompt style of a benchmark. */
public enum Style {
    /** The prompts of Steel-LLM's evaluation. */
    ORIGINAL("original"),
    /** The prompts of lm-eval 0.4.13, for comparison with published scores. */
    LM_EVAL("lm-eval");

    private final String key;

    Style(String key) {
        this.key = key;
    }

    /** The name on command lines and in results. */
    public String key() {
        return key;
    }

    /**
     * Returns the style with the given name.
     *
     * @throws IllegalArgumentException if there is none. The message lists all styles.
     */
    public static Style of(String name) {
        return Arrays.stream(values())
                .filter(style -> style.key.equals(name))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("there is no style '" + name + "'; there are "
                        + Arrays.stream(values()).map(Style::key).collect(Collectors.joining(" and "))));
    }
}

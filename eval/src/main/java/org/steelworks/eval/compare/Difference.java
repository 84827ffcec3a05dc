package org.steelworks.eval.compare;

/**
 * A setting that differs between two evaluations.
 *
 * @param setting the setting's name in the results file
 * @param first the value in the first evaluation, or empty if absent
 * @param second the value in the second evaluation, or empty if absent
 */
public record Difference(String setting, String first, String second) {
    /** Formats the difference, for example {@code num_fewshot 0 / 5}. */
    public String text() {
        return setting + " " + (first.isEmpty() ? "–" : first) + " / " + (second.isEmpty() ? "–" : second);
    }
}

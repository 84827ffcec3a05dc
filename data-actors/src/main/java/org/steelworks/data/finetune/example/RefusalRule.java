package org.steelworks.data.finetune.example;

import java.util.stream.Collectors;

/**
 * Refuses examples of which too many are none: a run on what is left would not be the one that was meant.
 *
 * @param maxBad share of the rows that may be no examples
 * @param first bad row, with what is wrong with it
 */
record RefusalRule(double maxBad, ExampleCounts counts, String first) {

    /** Why the examples are refused; empty where they are not. */
    String problem() {
        if (counts.bad() <= maxBad * counts.rows()) {
            return "";
        }
        String causes = counts.setAside().entrySet().stream()
                .map(cause -> cause.getValue() + " " + cause.getKey())
                .collect(Collectors.joining(", "));
        return counts.bad() + " of " + counts.rows() + " rows are not valid examples, and data.max_bad allows " + maxBad
                + " of them (" + causes + "). The first: " + first;
    }
}

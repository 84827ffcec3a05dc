package org.steelworks.eval.source;

import java.util.Optional;
import org.steelworks.data.finetune.example.ExampleSplit;
import org.steelworks.data.finetune.row.InputReport;

/** Counts the rows that cannot be scored. An evaluation tolerates as many of them as {@code steel finetune} does. */
public final class UnusableRows {
    private long count;
    private String first;

    /** @param problem the row's location, what is wrong and what to do */
    public void add(String problem) {
        if (count++ == 0) {
            first = InputReport.escapeControlCharacters(problem);
        }
    }

    /**
     * Returns a warning if there are such rows.
     *
     * @param outcome what happens to them, as the predicate of a sentence
     * @throws InvalidTaskData if there are too many
     */
    public Optional<String> check(long rows, String outcome) throws InvalidTaskData {
        if (count > ExampleSplit.MAX_INVALID_FRACTION * rows) {
            throw new InvalidTaskData(first + " (" + count + " of " + rows + " rows cannot be scored)");
        }
        return count == 0
                ? Optional.empty()
                : Optional.of("warning: " + count + " of " + rows + " rows " + outcome + ". The first: " + first);
    }
}

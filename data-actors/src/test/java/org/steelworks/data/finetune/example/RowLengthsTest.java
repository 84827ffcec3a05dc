package org.steelworks.data.finetune.example;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RowLengthsTest {
    private static final String SHORT = "{\"instruction\": \"One?\", \"output\": \"Two.\"}";
    private static final String LONG = "{\"instruction\": \"One?\", \"output\": \"" + "Two. ".repeat(10) + "\"}";
    /** The tolerance for floating-point rounding in short sums. */
    private static final double ROUNDING = 1e-9;

    @TempDir
    private Path folder;

    private final Requests requests = new Requests();

    private int length(Path file) throws IOException {
        return requests.samples(file).get(0).rows().get(0).length;
    }

    @Test
    void sourcesCountByTheirWeightAndAMicroBatchByItsLongestRow() throws IOException {
        Path many = Requests.file(folder, "many.jsonl", SHORT, SHORT, SHORT);
        Path few = Requests.file(folder, "few.jsonl", LONG);
        int shorter = length(many);
        int longer = length(few);
        requests.validation.add(few);

        RowLengths.Splits sides = RowLengths.sample(requests.of(many, few));

        assertThat(sides.train().count()).hasValue(4);
        assertThat(sides.train().expectedMaxLength(1)).isCloseTo((shorter + longer) / 2.0, within(ROUNDING));
        // Both rows of a micro-batch of two are short with probability 1/4.
        assertThat(sides.train().expectedMaxLength(2)).isCloseTo((shorter + 3 * longer) / 4.0, within(ROUNDING));
        assertThat(sides.train().expectedMaxLength(1e9)).isEqualTo(longer);
        assertThat(sides.validation().count()).hasValue(1);
        assertThat(sides.validation().expectedMaxLength(4)).isEqualTo(longer);
    }

    @Test
    void packedExamplesShareRows() throws IOException {
        Path file = Requests.file(folder, "chat.jsonl", SHORT, SHORT, SHORT, SHORT);
        int length = length(file);
        requests.length = 2 * length + 1;
        requests.packed = true;

        RowLengths train = RowLengths.sample(requests.of(file)).train();

        assertThat(train.count()).hasValue(2);
        assertThat(train.expectedMaxLength(1)).isEqualTo(2 * length);
    }

    @Test
    void aLargeSourceIsReadInPartAndItsRowsAreNotCounted() throws IOException {
        Path file = Requests.file(folder, "chat.jsonl", SHORT, SHORT, LONG);

        RowLengths.Splits sides = RowLengths.sample(requests.of(file), 2);

        assertThat(sides.train().count()).isEmpty();
        assertThat(sides.train().sourceRows()).containsExactly(3L);
        assertThat(sides.train().expectedMaxLength(100)).isEqualTo(length(file));
        assertThat(sides.validation().count()).hasValue(0);
    }
}

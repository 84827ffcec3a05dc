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
    private static final double TOLERANCE = 1e-9;

    @TempDir
    private Path folder;

    private final RowsRequestBuilder requests = new RowsRequestBuilder();

    private int length(Path file) throws IOException {
        return requests.samples(file).get(0).rows().get(0).length;
    }

    @Test
    void shouldEstimateAMicroBatchsLongestRowFromSourceWeights() throws IOException {
        Path shortRowsFile = RowsRequestBuilder.writeFile(folder, "many.jsonl", SHORT, SHORT, SHORT);
        Path longRowFile = RowsRequestBuilder.writeFile(folder, "few.jsonl", LONG);
        int shortLength = length(shortRowsFile);
        int longLength = length(longRowFile);
        requests.validation.add(longRowFile);

        RowLengths.Splits splits = RowLengths.sample(requests.build(shortRowsFile, longRowFile));

        assertThat(splits.train().count()).hasValue(4);
        assertThat(splits.train().expectedMaxLength(1)).isCloseTo((shortLength + longLength) / 2.0, within(TOLERANCE));
        // Both rows of a micro-batch of two are short with probability 1/4.
        assertThat(splits.train().expectedMaxLength(2))
                .isCloseTo((shortLength + 3 * longLength) / 4.0, within(TOLERANCE));
        assertThat(splits.train().expectedMaxLength(1e9)).isEqualTo(longLength);
        assertThat(splits.validation().count()).hasValue(1);
        assertThat(splits.validation().expectedMaxLength(4)).isEqualTo(longLength);
    }

    @Test
    void packedExamplesShareRows() throws IOException {
        Path file = RowsRequestBuilder.writeFile(folder, "chat.jsonl", SHORT, SHORT, SHORT, SHORT);
        int length = length(file);
        requests.maxLength = 2 * length + 1;
        requests.packed = true;

        RowLengths train = RowLengths.sample(requests.build(file)).train();

        assertThat(train.count()).hasValue(2);
        assertThat(train.expectedMaxLength(1)).isEqualTo(2 * length);
    }

    @Test
    void shouldSampleALargeSourceAndLeaveTheCountUnknown() throws IOException {
        Path file = RowsRequestBuilder.writeFile(folder, "chat.jsonl", SHORT, SHORT, LONG);

        RowLengths.Splits splits = RowLengths.sample(requests.build(file), 2);

        assertThat(splits.train().count()).isEmpty();
        assertThat(splits.train().sourceRows()).containsExactly(3L);
        assertThat(splits.train().expectedMaxLength(100)).isEqualTo(length(file));
        assertThat(splits.validation().count()).hasValue(0);
    }
}

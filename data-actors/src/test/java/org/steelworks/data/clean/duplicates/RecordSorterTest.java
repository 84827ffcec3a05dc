package org.steelworks.data.clean.duplicates;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.IntFunction;
import java.util.stream.Stream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class RecordSorterTest {
    @TempDir
    private Path folder;

    /** The first column has few values, so later columns break ties. The buffers hold one record, some or all. */
    @ParameterizedTest
    @CsvSource({
        "0, 3, 1000000",
        "1, 3, 1000000",
        "2, 1, 1000000",
        "1025, 1, 1000000",
        "10923, 3, 1000000",
        "16385, 2, 1000000",
        "50000, 3, 1000000",
        "50000, 3, 40000",
        "50000, 3, 300",
        "300, 3, 1"
    })
    void shouldSortRecords(int records, int longsPerRecord, int memoryLongs) throws IOException {
        SplittableRandom random = new SplittableRandom(records);
        assertSorts(longsPerRecord, memoryLongs, records, i -> {
            long[] record = random.longs(longsPerRecord).toArray();
            record[0] = random.nextInt(-500, 500);
            return record;
        });
    }

    /** Uses records like those of a search: a masked hash followed by an increasing document number. */
    @ParameterizedTest
    @ValueSource(
            longs = {
                0,
                -1,
                1,
                Long.MIN_VALUE,
                0x3FFL << 54,
                0x7FF003FFL,
                0x8000000000000001L,
                0x7FFL << 53,
                0xFFFL << 52
            })
    void shouldSortMaskedHashes(long mask) throws IOException {
        SplittableRandom random = new SplittableRandom(mask);
        for (int memoryLongs : new int[] {1000, 1 << 20}) {
            assertSorts(2, memoryLongs, 5000, i -> new long[] {random.nextLong() & mask, i});
        }
    }

    /** One record out of order must disable the shortcut for a presorted last column. */
    @ParameterizedTest
    @ValueSource(ints = {1, 500, 999})
    void shouldSortInputWithOneRecordOutOfOrder(int outOfOrderIndex) throws IOException {
        assertSorts(2, 1 << 20, 1000, i -> new long[] {7, i == outOfOrderIndex ? 0 : i + 1});
        assertSorts(1, 1 << 20, 1000, i -> new long[] {i == outOfOrderIndex ? -1 : i + 1});
    }

    private void assertSorts(int longsPerRecord, int memoryLongs, int records, IntFunction<long[]> generator)
            throws IOException {
        List<long[]> expected = new ArrayList<>();
        try (RecordSorter sorter = new RecordSorter(folder, longsPerRecord, memoryLongs)) {
            for (int i = 0; i < records; i++) {
                long[] record = generator.apply(i);
                // Add every tenth record twice.
                for (int copy = i % 10 == 0 ? 2 : 1; copy > 0; copy--) {
                    sorter.add(record);
                    expected.add(record);
                }
            }
            expected.sort(Arrays::compareUnsigned);
            RecordSorter.SortedCursor sorted = sorter.sorted();
            assertThat(folder.toFile().list()).as("all runs share one file").hasSizeLessThan(2);
            long[] next = new long[longsPerRecord];
            for (long[] record : expected) {
                assertThat(sorted.next(next)).isTrue();
                assertThat(next).isEqualTo(record);
            }
            assertThat(sorted.next(next)).isFalse();
        }
        try (Stream<Path> remainingFiles = Files.list(folder)) {
            assertThat(remainingFiles).isEmpty();
        }
    }
}

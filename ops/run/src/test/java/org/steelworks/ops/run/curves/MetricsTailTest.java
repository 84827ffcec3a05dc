package org.steelworks.ops.run.curves;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MetricsTailTest {
    private static final int MIB = 1 << 20;

    @Test
    void shouldSkipLinesThatAreTooLongToHold(@TempDir Path folder) throws IOException {
        Path file = folder.resolve("events.jsonl");
        Files.writeString(file, "a\n" + "b".repeat(MIB - 1) + "\n" + "c".repeat(MIB) + "\ndd\n" + "\0".repeat(3 * MIB));
        MetricsTail tail = new MetricsTail(file);
        List<Integer> lengths = new ArrayList<>();

        tail.readLines(lengths::clear, line -> lengths.add(line.length()));
        assertThat(lengths).containsExactly(1, MIB - 1, 2);
        assertThat(tail.position()).isEqualTo(Files.size(file) - 3 * MIB);

        Files.writeString(file, "\neee\n", StandardOpenOption.APPEND);
        tail.readLines(lengths::clear, line -> lengths.add(line.length()));
        assertThat(lengths).containsExactly(1, MIB - 1, 2, 3);
        assertThat(tail.position()).isEqualTo(Files.size(file));
    }
}

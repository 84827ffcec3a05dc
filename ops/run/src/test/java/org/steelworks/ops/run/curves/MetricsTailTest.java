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
    void shouldFindTheValidationOfAStepThatNoRollbackHasSuperseded(@TempDir Path folder) throws IOException {
        Path file = folder.resolve("metrics.jsonl");
        assertThat(MetricsTail.validationOf(file, 2)).isEmpty();

        Files.writeString(file, line(1, "") + line(2, "\"validation_reward\":0.30000000000000004,") + line(3, ""));
        assertThat(MetricsTail.validationOf(file, 2)).hasValue(0.1 + 0.2);
        assertThat(MetricsTail.validationOf(file, 3)).isEmpty();

        Files.writeString(file, line(1, ""), StandardOpenOption.APPEND);
        assertThat(MetricsTail.validationOf(file, 2)).isEmpty();

        Files.writeString(file, line(2, "\"validation_loss\":null,"), StandardOpenOption.APPEND);
        assertThat(MetricsTail.validationOf(file, 2).orElseThrow()).isNaN();
    }

    private static String line(int step, String validation) {
        return "{\"step\":" + step + "," + validation + "\"loss\":5,\"lr\":0.1,\"grad_norm\":1.0,\"tokens\":1,"
                + "\"tokens_total\":1,\"seconds\":1.0,\"tokens_per_second\":1.0,\"mfu\":0.1,\"workers\":1,"
                + "\"generation\":1}\n";
    }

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

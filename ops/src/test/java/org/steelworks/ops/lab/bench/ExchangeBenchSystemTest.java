package org.steelworks.ops.lab.bench;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the gradient all-reduce benchmark with real processes, each of which checks that it ends with the mean of all
 * gradients.
 *
 * <p>{@link TrainBenchSystemTest} is the quick variant, with two workers.
 */
@Tag("long")
class ExchangeBenchSystemTest {
    @TempDir
    private Path dir;

    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    void shouldAllReduceGradientsAndReportBandwidth(int members) throws IOException {
        List<String> progress = new ArrayList<>();

        ObjectNode report = new ExchangeComparison(new ExchangeBench(8, members, 3), null, 1, progress::add).run(dir);

        assertThat(report.path("bytes").asLong()).isBetween(7L << 20, 8L << 20);
        assertThat(report.path("workers").asInt()).isEqualTo(members);
        assertThat(report.path("steel").path("gb_per_second").asDouble()).isPositive();
        assertThat(progress).hasSize(1);
    }
}

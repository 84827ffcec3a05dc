package org.steelworks.ops.run.plan;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.steelworks.core.example.MarkedToken;
import org.steelworks.gpu.plan.ThroughputPlan.BenchmarkShape;

class ProbeRowsTest {
    private static final BenchmarkShape TWO_ROWS = new BenchmarkShape(2, 9, 4, 16);

    @Test
    void shouldDivideEachRowIntoExamplesOfAboutEqualLength() {
        int[] tokens = new ProbeRows(TWO_ROWS, 3).tokens(16, 1);

        assertThat(IntStream.range(0, tokens.length).filter(i -> MarkedToken.isExampleStart(tokens[i])))
                .containsExactly(0, 4, 7, 10, 14, 17);
        assertThat(Arrays.stream(tokens)).hasSize(20).allMatch(MarkedToken::isTarget);
    }

    @Test
    void shouldGivePlainTextForOneExampleInARow() {
        ProbeRows rows = new ProbeRows(TWO_ROWS, 1);

        assertThat(rows.objective()).isNull();
        assertThat(Arrays.stream(rows.tokens(16, 1))).hasSize(20).allMatch(id -> id >= 0 && id < 16);
    }
}

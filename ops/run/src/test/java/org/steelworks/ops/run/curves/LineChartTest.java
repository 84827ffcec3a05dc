package org.steelworks.ops.run.curves;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class LineChartTest {
    /** The first learning rates of a long cosine schedule differ only in their last bit. */
    @Test
    void shouldDrawValuesThatDifferOnlyByRoundingAsConstant() {
        double rate = 3e-4;
        LineChart.Axis axis = LineChart.Axis.of(Math.nextDown(rate), rate);
        assertThat(axis.low() + axis.step()).isGreaterThan(axis.low());

        LineChart.Curve curve = new LineChart.Curve(
                "rate", List.of(new LineChart.Point(1, rate), new LineChart.Point(2, Math.nextDown(rate))));
        assertThat(new LineChart(curve).standalone()).hasSizeLessThan(5000);
    }
}

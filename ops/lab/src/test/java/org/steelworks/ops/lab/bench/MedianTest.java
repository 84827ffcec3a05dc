package org.steelworks.ops.lab.bench;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.List;
import org.junit.jupiter.api.Test;

class MedianTest {
    @Test
    void shouldTakeTheMiddleOfAnOddCount() {
        assertThat(Median.of(3, 1, 2)).isEqualTo(new Median(2, 1, 3));
    }

    @Test
    void shouldAverageTheMiddleOfAnEvenCount() {
        assertThat(Median.of(4, 1, 3, 2)).isEqualTo(new Median(2.5, 1, 4));
    }

    @Test
    void shouldRejectAnEmptyList() {
        assertThatIllegalArgumentException().isThrownBy(() -> Median.of(List.of()));
    }

    @Test
    void shouldTakeTheMedianOfPairwiseRatios() {
        List<Double> ours = List.of(10.0, 2.0, 6.0);
        List<Double> theirs = List.of(5.0, 2.0, 2.0);
        assertThat(Median.ofRatios(ours, theirs, Double::doubleValue)).isEqualTo(new Median(2, 1, 3));
    }
}

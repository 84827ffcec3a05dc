package org.steelworks.eval.compare;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SignTestTest {
    /** Expected values: scipy 1.17.1, {@code binomtest(first, first + second, 0.5).pvalue}. */
    @ParameterizedTest
    @CsvSource({
        "0, 0, 1",
        "1, 0, 1",
        "5, 5, 1",
        "8, 2, 0.109375",
        "2, 8, 0.109375",
        "3, 10, 0.09228515625",
        "17, 19, 0.8679394004284404",
        "0, 12, 0.00048828125",
        "120, 90, 0.045114087864840696",
        "1500, 1300, 0.00016841162264376235",
        "50300, 49700, 0.058197353110190364"
    })
    void shouldBeTheExactBinomialTest(long first, long second, double pValue) {
        assertThat(new Tally(7, first, second, 9).pValue()).isCloseTo(pValue, within(1e-9 * pValue));
    }
}

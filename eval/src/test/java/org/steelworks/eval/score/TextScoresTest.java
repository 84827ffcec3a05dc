package org.steelworks.eval.score;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TextScoresTest {
    /** The references use the same formulas in double precision, in another order. */
    private static final double ROUNDING = 1e-12;

    /** The expected values are from {@code CHRF().corpus_score} of sacreBLEU 2.6.0. */
    @Test
    void shouldComputeChrFAsSacreBleuDoes() {
        record Case(String answer, String reference, double score) {}
        ChrF corpus = new ChrF();
        for (Case example : List.of(
                new Case("the cat sat on the mat", "The cat is on a mat.", 30.21485682551714),
                new Case("今天天气很好😀", "今天\u3000天气不错😀", 31.071428571428573),
                new Case("a long answer", "no", 26.315789473684216),
                new Case("", "text", 0),
                new Case("aaaa", "aaaaaaaa", 41.85983092446141))) {
            ChrF single = new ChrF();
            single.add(example.answer(), example.reference());
            corpus.add(example.answer(), example.reference());
            assertThat(single.score()).as(example.answer()).isCloseTo(example.score(), within(ROUNDING));
        }
        assertThat(corpus.score()).isCloseTo(26.703529779282327, within(ROUNDING));
    }

    /** The expected values are from SciPy's {@code binomtest(k, n).proportion_ci(method="wilson")}. */
    @ParameterizedTest
    @CsvSource({
        "150, 200, 0.6856590168795417, 0.8049183199318249",
        "0, 9, 0, 0.29914504841954404",
        "9, 9, 0.7008549515804559, 1"
    })
    void shouldComputeTheWilsonInterval(int correct, int total, double low, double high) {
        assertThat(new Accuracy(correct, total).low()).isCloseTo(low, within(ROUNDING));
        assertThat(new Accuracy(correct, total).high()).isCloseTo(high, within(ROUNDING));
    }

    /** The expected value is from sacreBLEU 2.6.0. */
    @Test
    void shouldUseTheBestReferenceAsSacreBleuDoes() {
        ChrF chrF = new ChrF();
        chrF.add("a cheap pub", List.of("low prices", "It is a cheap pub."));
        chrF.add("the mill turns", List.of("a mill turns", "wheels go round"));

        assertThat(chrF.score()).isCloseTo(69.58891854459763, within(ROUNDING));
    }
}

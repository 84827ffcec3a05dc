package org.steelworks.data.clean.dedup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class TextNormalizerTest {
    /** The expected texts are the results of Java 17, on which release 0.4.0 ran. */
    @ParameterizedTest
    @CsvSource(delimiter = ';', textBlock = """
            \\b(la|de)\\b  ; la-laúd-de-déde ; -laúd--déde
            \\b\\d+\\b     ; 第3章-12-é4      ; 第3章--é4
            \\bи\\b        ; кит-и-слон      ; кит--слон
            \\Bs           ; cafés-s         ; café-s
            \\b\\w+\\b     ; naïve-cat       ; naïve-
            a\\\\b         ; a\\b-é          ; -é
            \\Q\\b\\E|é\\b ; a\\b-é-éa       ; a--éa
            \\Q\\b         ; a\\b            ; a
            \\b{g}e\\b{g}  ; te              ; t
            """)
    void shouldFindWordBoundariesInEveryScript(String pattern, String text, String expected) {
        assertThat(new TextNormalizer(false, pattern).normalize(text)).isEqualTo(expected);
    }

    /** The expected texts are the results of Python's package regex, which Data-Juicer uses. */
    @ParameterizedTest
    @CsvSource({"का1-1-कि-2, का1--कि-", "a\u200d1-1-b\u200c2, a\u200d1--b\u200c2"})
    void shouldCountSpacingMarksAndJoinersAsPartOfAWord(String text, String expected) {
        assertThat(new TextNormalizer(false, "\\b\\d+\\b").normalize(text)).isEqualTo(expected);
    }

    @Test
    void shouldLocateAnErrorInThePatternAsItWasWritten() {
        assertThatThrownBy(() -> new TextNormalizer(false, "\\b\\b("))
                .hasMessage("ignore_pattern \"\\b\\b(\" is not a valid regular expression: Unclosed group at index 5");
    }
}

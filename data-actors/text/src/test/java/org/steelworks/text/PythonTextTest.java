package org.steelworks.text;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the ports of Python's string methods against results from CPython 3.11. */
final class PythonTextTest {
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            ignoreLeadingAndTrailingWhitespace = false,
            value = {
                "AbC 12|abc 12",
                "已是小写 x|已是小写 x",
                "ΟΔΟΣ ΣΑΣ Σ|οδος σας σ",
                "İI|i̇i",
                "ẞÄ𐐀|ßä𐐨",
                "ΑΣ'Β|ασ'β",
            })
    void shouldLowercaseLikePython(String input, String lowered) {
        assertThat(PythonText.lower(input)).isEqualTo(lowered);
    }

    @Test
    void shouldNotLowercaseLettersAddedAfterUnicode14() {
        // U+A7DC was added in Unicode 16, so the sigma before it counts as word-final.
        assertThat(PythonText.lower("ΑΣ\uA7DCΒ")).isEqualTo("ας\uA7DCβ");
        String lowercase = "abc";
        assertThat(PythonText.lower(lowercase)).isSameAs(lowercase);
    }

    @Test
    void countsLinesAsSplitlines() {
        assertThat(PythonText.lines("")).isEqualTo(new PythonText.Lines(0, 0));
        assertThat(PythonText.lines("a\r\n\r😀b\u2028\u001Ecd")).isEqualTo(new PythonText.Lines(5, 2));
        assertThat(PythonText.lines("ab\n")).isEqualTo(new PythonText.Lines(1, 2));
    }
}

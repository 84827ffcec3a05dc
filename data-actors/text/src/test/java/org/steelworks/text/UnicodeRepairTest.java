package org.steelworks.text;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.text.CpuLimit.assertWithinCpuTime;

import com.ibm.icu.text.FilteredNormalizer2;
import com.ibm.icu.text.Normalizer;
import com.ibm.icu.text.Normalizer2;
import com.ibm.icu.text.UnicodeSet;
import java.time.Duration;
import java.util.BitSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

final class UnicodeRepairTest {
    private final UnicodeRepair repair = new UnicodeRepair(UnicodeRepair.Form.NFC, false);

    @ParameterizedTest
    @CsvSource(
            delimiter = '\t',
            quoteCharacter = '\0',
            ignoreLeadingAndTrailingWhitespace = false,
            value = {
                "\u201Ca\u201D\u2018b\u2019\t\"a\"'b'",
                "ＡＢＣ１２３，。！？：；（）～\tABC123,。!?:;()~",
                "全角\u3000空格\t全角 空格",
                "&lt;p&gt; &amp;\t<p> &",
                "<b>&amp;\t<b>&amp;",
                "sÃ³ schÃ¶n\tsó schön",
                "â€œhiâ€\u009D\t\"hi\"",
                "中文Ã©中文\t中文é中文",
                "ab\u0091c\u0092\tab'c'",
                "e\u0301\té",
                "ｶﾞ\tガ",
                "\u001B[31mred\u001B[0m\tred",
                "£\t£",
                "—…\t—…",
                "&#59;&#x3b;\t&#59;&#x3b;",
                "&NTILDE;&nTILDE;&SZLIG;&AMP;\tÑ&nTILDE;SS&",
                "x&#0;&#128;&#xD800;&#1114112;\tx\uFFFD€\uFFFD\uFFFD",
                "&amp;amp;amp;\t&",
                "\u0149 \uFB03\t'n ffi",
                "ƒº\tļ",
            })
    void shouldRepairAsFtfy(String text, String expected) {
        assertThat(repair.repair(text)).isEqualTo(expected);
    }

    @Test
    void shouldNormalizeLineBreaksAndDecodeAC1ControlAsWindows1252() {
        assertThat(repair.repair("a\r\nb\rc\u2028d\u0085f")).isEqualTo("a\nb\nc\nd\u2026f");
    }

    @Test
    void shouldStopDecodingHtmlEntitiesAtTheFirstLineWithMarkup() {
        assertThat(repair.repair("&amp;\n<b>\n&amp;")).isEqualTo("&\n<b>\n&amp;");
    }

    @Test
    void shouldReplaceLoneSurrogatesAndKeepPairs() {
        assertThat(repair.repair("a\uD83D b\uDCA9 \uD83D\uDCA9")).isEqualTo("a\uFFFD b\uFFFD \uD83D\uDCA9");
    }

    @Test
    void shouldReturnTheSameObjectWhenNothingChanges() {
        String text = "Zwölf Boxkämpfer, 中文，不变。 & <b>\n😀 é";
        assertThat(new UnicodeRepair(UnicodeRepair.Form.NFC, false).repair("plain\ntext 中文"))
                .isEqualTo("plain\ntext 中文");
        String unchanged = text.replace("，", ",");
        assertThat(repair.repair(unchanged)).isSameAs(unchanged);
    }

    @Test
    void shouldApplyTheChosenNormalizationForm() {
        assertThat(new UnicodeRepair(UnicodeRepair.Form.NFD, false).repair("é가"))
                .isEqualTo("e\u0301\u1100\u1161");
        assertThat(new UnicodeRepair(UnicodeRepair.Form.NFKC, false).repair("x²①"))
                .isEqualTo("x21");
    }

    @Test
    void shouldNotNormalizeCharactersAddedAfterUnicode14() {
        // Since Unicode 16, two U+1611E compose to U+16121. Both code points are unassigned in Python 3.11.
        String text = new StringBuilder()
                .appendCodePoint(0x1611E)
                .appendCodePoint(0x1611E)
                .toString();
        assertThat(repair.repair(text)).isEqualTo(text);
    }

    @Test
    void shouldSplitOverlongLinesByCodePointCount() {
        // The segment boundary falls between "e" and its combining accent, so they are not composed.
        String text = "😀".repeat(UnicodeRepair.MAX_SEGMENT_LENGTH - 1) + "e" + "\u0301" + "x";
        assertThat(repair.repair(text)).isEqualTo(text);
    }

    @Test
    void shouldLimitPassesOverNestedHtmlEntities() {
        String chain = "&" + "amp;".repeat(UnicodeRepair.MAX_PASSES * 20);
        StringBuilder result = new StringBuilder();
        assertWithinCpuTime(Duration.ofSeconds(20), () -> result.append(repair.repair(chain)));
        String repaired = result.toString();
        assertThat(repaired).isEqualTo("&" + "amp;".repeat(UnicodeRepair.MAX_PASSES * 19));
    }

    @ParameterizedTest
    @EnumSource
    void shouldIdentifyCharactersThatAreNormalizedInAnyContext(UnicodeRepair.Form form) {
        UnicodeSet known = new UnicodeSet("[:age=14.0:]").freeze();
        Normalizer2 normalizer = new FilteredNormalizer2(
                switch (form) {
                    case NFC -> Normalizer2.getNFCInstance();
                    case NFD -> Normalizer2.getNFDInstance();
                    case NFKC -> Normalizer2.getNFKCInstance();
                    case NFKD -> Normalizer2.getNFKDInstance();
                },
                known);
        BitSet unstable = new BitSet();
        UnicodeRepair.unstableRanges(form).forEach(range -> unstable.set(range.codepoint, range.codepointEnd + 1));
        for (char c = 0; c < 0xFFFF; c++) {
            boolean stable = !Character.isSurrogate(c)
                    && normalizer.getCombiningClass(c) == 0
                    && normalizer.quickCheck(String.valueOf(c)) == Normalizer.YES;
            assertThat(unstable.get(c)).as("%X", (int) c).isEqualTo(!stable);
        }
    }
}

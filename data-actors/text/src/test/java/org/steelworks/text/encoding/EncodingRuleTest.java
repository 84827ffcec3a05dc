package org.steelworks.text.encoding;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.Charset;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class EncodingRuleTest {
    private static final String SIMPLIFIED = "昨天晚上下了一场大雨，今天早上天气很好。我和妹妹去公园里看花，她问我为什么花会开。";
    private static final String TRADITIONAL = "昨天晚上下了一場大雨，今天早上天氣很好。我和妹妹去公園裡看花，她問我為什麼花會開。";
    private static final String JAPANESE = "昨日の夜は雨が降りましたが、今日はとてもいい天気です。妹と公園へ花を見に行きました。";
    private static final String KOREAN = "어제 밤에 비가 많이 왔지만 오늘은 날씨가 아주 좋습니다. 동생과 함께 공원에 꽃을 보러 갔습니다.";
    private static final String FRENCH =
            "Hier soir il a plu, mais ce matin le ciel est déjà dégagé ; « regarde », dit ma sœur à l’entrée du café.";
    private static final String RUSSIAN =
            "Вчера вечером шёл дождь, а сегодня утром хорошая погода. Мы с сестрой пошли в парк смотреть цветы.";

    private static String text(String name) {
        return switch (name) {
            case "SIMPLIFIED" -> SIMPLIFIED;
            case "TRADITIONAL" -> TRADITIONAL;
            case "JAPANESE" -> JAPANESE;
            case "KOREAN" -> KOREAN;
            case "FRENCH" -> FRENCH;
            default -> RUSSIAN;
        };
    }

    @ParameterizedTest
    @CsvSource({
        "SIMPLIFIED,UTF-8,UTF_8",
        "SIMPLIFIED,GB18030,GB18030",
        "SIMPLIFIED,GBK,GB18030",
        "SIMPLIFIED,UTF-16LE,UTF_16LE",
        "SIMPLIFIED,UTF-16BE,UTF_16BE",
        "TRADITIONAL,Big5,BIG5",
        "JAPANESE,Shift_JIS,SHIFT_JIS",
        "JAPANESE,EUC-JP,EUC_JP",
        "KOREAN,EUC-KR,EUC_KR",
        "FRENCH,windows-1252,WINDOWS_1252",
        "FRENCH,UTF-16LE,UTF_16LE",
        "RUSSIAN,windows-1251,WINDOWS_1251",
        "RUSSIAN,KOI8-R,KOI8_R"
    })
    void shouldDetectAndDecodeASentence(String text, String charset, Encoding expected) throws IOException {
        byte[] bytes = text(text).getBytes(Charset.forName(charset));

        assertThat(EncodingRule.decide(bytes).encoding()).isEqualTo(expected);
        assertThat(EncodingRule.decide(Arrays.copyOf(bytes, bytes.length - 1)).encoding())
                .as("the sample ends within a character")
                .isEqualTo(expected);
        try (InputStream transcoded = TranscodingInputStream.of(new ByteArrayInputStream(bytes), expected)) {
            assertThat(new String(transcoded.readAllBytes(), UTF_8)).isEqualTo(text(text));
        }
    }

    @Test
    void shouldDetectChineseInsideJson() {
        String line = "{\"text\": \"" + SIMPLIFIED + "\", \"source\": \"diary\", \"length\": 41}\n";

        assertThat(EncodingRule.decide(line.repeat(5).getBytes(Charset.forName("GB18030")))
                        .encoding())
                .isEqualTo(Encoding.GB18030);
    }

    @Test
    void shouldDetectNoEncodingForBinaryData() {
        byte[] noise = new byte[5000];
        new Random(7).nextBytes(noise);

        assertThat(EncodingRule.decide(noise).encoding()).isNull();
        assertThat(EncodingRule.decide(new byte[] {0, 0, 0, 1, 0, 0}).encoding())
                .isNull();
    }

    @Test
    void shouldDetectUtf8DespiteAFewInvalidBytes() {
        byte[] bytes = SIMPLIFIED.repeat(10).getBytes(UTF_8);
        bytes[300] = (byte) 0xFF;

        assertThat(EncodingRule.decide(bytes).encoding()).isEqualTo(Encoding.UTF_8);
    }

    @Test
    void shouldDetectSourceCodeWithInvalidBytesAsUtf8() {
        byte[] program = "int add(int a, int b) { return a + b; }\n".repeat(50).getBytes(UTF_8);
        // These bytes are not common characters in any encoding.
        program[700] = (byte) 0x81;
        program[701] = (byte) 0x8D;

        assertThat(EncodingRule.decide(program).encoding()).isEqualTo(Encoding.UTF_8);
    }

    @Test
    void shouldDetectUtf8FollowedByCorruption() {
        byte[] text = SIMPLIFIED.repeat(5).getBytes(UTF_8);
        byte[] noise = new byte[5000];
        new Random(7).nextBytes(noise);
        byte[] combined = Arrays.copyOf(text, text.length + noise.length);
        System.arraycopy(noise, 0, combined, text.length, noise.length);

        assertThat(EncodingRule.decide(combined).encoding()).isEqualTo(Encoding.UTF_8);
    }

    @Test
    void shouldSamplePastALongAsciiPrefix() throws IOException {
        byte[] asciiPrefix = "All quiet here. ".repeat(10_000).getBytes(UTF_8);
        byte[] chineseSuffix = SIMPLIFIED.getBytes(Charset.forName("GB18030"));
        byte[] combined = Arrays.copyOf(asciiPrefix, asciiPrefix.length + chineseSuffix.length);
        System.arraycopy(chineseSuffix, 0, combined, asciiPrefix.length, chineseSuffix.length);

        byte[] sample = EncodingSample.of(new ByteArrayInputStream(combined));

        assertThat(EncodingRule.decide(sample).encoding()).isEqualTo(Encoding.GB18030);
    }

    @Test
    void shouldMarkUndecodableBytesInPlace() throws IOException {
        byte[] bytes = "一二三".getBytes(Charset.forName("GB18030"));
        bytes[3] = (byte) 0xFF;

        try (InputStream transcoded = TranscodingInputStream.of(new ByteArrayInputStream(bytes), Encoding.GB18030)) {
            byte[] text = transcoded.readAllBytes();
            assertThat(new String(text, 0, 3, UTF_8)).isEqualTo("一");
            assertThat(text).contains(0xFF);
        }
    }

    @ParameterizedTest
    @CsvSource({"gbk,GB18030", "GB2312,GB18030", "utf8,UTF_8", "latin1,WINDOWS_1252", "big5,BIG5", "sjis,SHIFT_JIS"})
    void shouldResolveEncodingAliases(String name, Encoding expected) {
        assertThat(Encoding.of(name)).isEqualTo(expected);
        assertThatThrownBy(() -> Encoding.of("klingon")).hasMessageContaining("known are UTF-8, ");
    }
}

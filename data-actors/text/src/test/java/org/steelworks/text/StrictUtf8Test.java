package org.steelworks.text;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;

class StrictUtf8Test {
    @Test
    void shouldRoundTripValidText() throws CharacterCodingException {
        for (String text : new String[] {"", "abc", "中文 é 😀", "a replacement \uFFFD character", "\u0000\uFFFE"}) {
            assertThat(StrictUtf8.decode(text.getBytes(StandardCharsets.UTF_8))).isEqualTo(text);
        }
    }

    /** The bytes are the limits of every range in the definition of UTF-8. Padding moves them across eight bytes. */
    @Test
    void shouldValidateAsJavasDecoderDoes() {
        byte[] limits = HexFormat.of().parseHex("007f808f909fa0bfc0c1c2dfe0e1ecedeeeff0f1f3f4f5ff");
        int count = limits.length;
        CharsetDecoder decoder = StandardCharsets.UTF_8.newDecoder();
        for (int i = 0; i < count * count * count * count; i++) {
            int start = i % 11;
            byte[] bytes = new byte[start + 4 + i % 13];
            for (int at = 0, rest = i; at < 4; at++, rest /= count) {
                bytes[start + at] = limits[rest % count];
            }
            boolean valid = !decoder.reset()
                    .decode(ByteBuffer.wrap(bytes), CharBuffer.allocate(bytes.length), true)
                    .isError();

            assertThat(StrictUtf8.isValid(bytes))
                    .as(() -> HexFormat.of().formatHex(bytes))
                    .isEqualTo(valid);
        }
    }

    @Test
    void shouldRejectMalformedUtf8() {
        byte[][] damaged = {
            {(byte) 0xE4}, {'a', (byte) 0xFF}, {(byte) 0xC0, (byte) 0x80}, {(byte) 0xED, (byte) 0xA0, (byte) 0x80}
        };
        for (byte[] bytes : damaged) {
            assertThatThrownBy(() -> StrictUtf8.decode(bytes)).isInstanceOf(CharacterCodingException.class);
        }
    }
}

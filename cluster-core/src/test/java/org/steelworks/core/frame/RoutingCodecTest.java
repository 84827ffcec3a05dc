package org.steelworks.core.frame;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The expected bytes were written from the documented layouts. */
class RoutingCodecTest {
    private static final String ADDRESS = "0300" + "6d3a37";
    private static final String RECIPIENTS = "0200" + "01000000" + "02040000";
    private static final String KEY_AND_ITEM =
            "0300000000000000" + "0400000000000000" + "0500000000000000" + "06000000" + "07000000" + "abcd";

    @Test
    void shouldEncodeAndDecodeARoutedItem() {
        RoutedFrame frame = new RoutedFrame("m:7", List.of(1, 1026), FrameKey.missing(3, 4, 5, 6, 7), bytes("abcd"));
        ByteBuffer expected = bytes(ADDRESS + RECIPIENTS + "08" + KEY_AND_ITEM);

        assertThat(frame.encode()).isEqualTo(expected);
        assertThat(RoutedFrame.decode(expected)).contains(frame);
    }

    @Test
    void shouldRefuseARoutedGradientAndATruncatedKey() {
        assertThat(RoutedFrame.decode(bytes(ADDRESS + RECIPIENTS + "03" + KEY_AND_ITEM)))
                .isEmpty();
        assertThat(RoutedFrame.decode(bytes(ADDRESS + RECIPIENTS + "08" + "03")))
                .isEmpty();
    }

    @Test
    void shouldEncodeAndDecodeRoutes() {
        RoutesFrame frame = new RoutesFrame(List.of("m:7"), 9);
        String expected = "09000000" + "0100" + ADDRESS;

        assertThat(frame.encode()).isEqualTo(bytes(expected));
        assertThat(RoutesFrame.decode(bytes(expected))).contains(frame);
        assertThat(RoutesFrame.decode(bytes(expected + "00"))).isEmpty();
    }

    private static ByteBuffer bytes(String hex) {
        return ByteBuffer.wrap(HexFormat.of().parseHex(hex));
    }
}

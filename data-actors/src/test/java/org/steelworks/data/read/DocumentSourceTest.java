package org.steelworks.data.read;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.Arrays;
import org.junit.jupiter.api.Test;

class DocumentSourceTest {
    @Test
    void shouldSplitARunOfContinuationBytesLongerThanADocument() throws IOException {
        byte[] bytes = new byte[20_000];
        Arrays.fill(bytes, (byte) 0x80);

        try (DocumentSource source = new DocumentSource(new ByteArrayInputStream(bytes), 8192, 8192)) {
            assertThat(source.next().bytes()).hasSize(8192);
            assertThat(source.next().bytes()).hasSize(8192);
            assertThat(source.next().bytes()).hasSize(20_000 - 2 * 8192);
            assertThat(source.next()).isNull();
        }
    }
}

package org.steelworks.data.read;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.data.read.record.DamagedInput;

class ZippedFileTest {
    private static final int METHOD_OFFSET = 8;

    /** The methods are bzip2, Zstandard's two numbers and XZ. */
    @ParameterizedTest
    @ValueSource(bytes = {12, 20, 93, 95})
    void shouldRefuseAMethodThatNeedsASizeBeforeTheData(byte method) throws IOException {
        ByteArrayOutputStream archive = new ByteArrayOutputStream();
        try (ZipOutputStream zip = new ZipOutputStream(archive)) {
            zip.putNextEntry(new ZipEntry("lines.jsonl"));
            zip.write('x');
        }
        byte[] bytes = archive.toByteArray();
        bytes[METHOD_OFFSET] = method;

        try (ZippedFile file = new ZippedFile(new ByteArrayInputStream(bytes))) {
            assertThatThrownBy(file::readAllBytes)
                    .isInstanceOf(DamagedInput.class)
                    .hasMessageContaining("create the archive again");
        }
    }
}

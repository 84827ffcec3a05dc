package org.steelworks.data.read.sheet;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.zip.Deflater;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.data.read.record.DamagedInput;

class WorkbookChecksumTest {
    @Test
    void shouldRefuseTextThatDiffersFromItsChecksum(@TempDir Path folder) throws IOException {
        Path file = folder.resolve("book.xlsx");
        try (ZipFile original = new ZipFile("src/test/resources/raw/tables/cells.xlsx");
                ZipOutputStream copy = new ZipOutputStream(Files.newOutputStream(file))) {
            copy.setLevel(Deflater.NO_COMPRESSION);
            for (ZipEntry entry : Collections.list(original.entries())) {
                copy.putNextEntry(new ZipEntry(entry.getName()));
                original.getInputStream(entry).transferTo(copy);
            }
        }
        try (Workbook intact = Workbook.open(file)) {
            assertThat(intact.sharedStrings()).contains("Be brief.");
        }

        String bytes = Files.readString(file, StandardCharsets.ISO_8859_1);
        Files.writeString(file, bytes.replace("Be brief.", "Be brisk."), StandardCharsets.ISO_8859_1);

        assertThatThrownBy(() -> Workbook.open(file)).isInstanceOf(DamagedInput.class);
    }
}

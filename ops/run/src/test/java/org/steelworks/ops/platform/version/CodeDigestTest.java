package org.steelworks.ops.platform.version;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CodeDigestTest {
    @TempDir
    Path dir;

    private Path folder(String name, Map<String, String> files) throws IOException {
        for (Map.Entry<String, String> file : files.entrySet()) {
            Path path = dir.resolve(name).resolve(file.getKey());
            Files.createDirectories(path.getParent());
            Files.writeString(path, file.getValue());
        }
        return dir.resolve(name);
    }

    private Path jar(String name, String... namesAndTexts) throws IOException {
        Path jar = dir.resolve(name);
        try (OutputStream out = Files.newOutputStream(jar);
                ZipOutputStream zip = new ZipOutputStream(out)) {
            for (int i = 0; i < namesAndTexts.length; i += 2) {
                zip.putNextEntry(new ZipEntry(namesAndTexts[i]));
                zip.write(namesAndTexts[i + 1].getBytes(java.nio.charset.StandardCharsets.UTF_8));
            }
        }
        return jar;
    }

    @Test
    void shouldBeEqualForAJarAndItsClassFolder() throws IOException {
        Path folder = folder("classes", Map.of("a/A.class", "one", "b.txt", "two"));
        Path jar = jar("a.jar", "META-INF/MANIFEST.MF", "packed somewhere", "b.txt", "two", "a/A.class", "one");

        // 0x7a6c86f1 is the standard CRC-32 of "one".
        assertThat(CodeDigest.files(folder))
                .isEqualTo(CodeDigest.files(jar))
                .containsEntry("a/A.class", 0x7a6c86f1L)
                .hasSize(2);
    }

    @Test
    void shouldDifferIfAFileDiffers() throws IOException {
        assertThat(CodeDigest.files(jar("a.jar", "A.class", "one")))
                .isNotEqualTo(CodeDigest.files(jar("b.jar", "A.class", "two")));
        assertThat(CodeDigest.ofThisProgram()).matches("[0-9a-f]{8}").isEqualTo(CodeDigest.ofThisProgram());
    }
}

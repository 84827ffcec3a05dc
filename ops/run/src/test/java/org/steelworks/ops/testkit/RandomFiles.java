package org.steelworks.ops.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;

/** Content without a period, so that a piece at a wrong offset changes the result. */
public final class RandomFiles {
    private RandomFiles() {}

    public static byte[] bytes(int length, long seed) {
        byte[] bytes = new byte[length];
        new SplittableRandom(seed).nextBytes(bytes);
        return bytes;
    }

    /** Writes a file and its missing folders. The length is the seed. */
    public static Path write(Path file, int length) throws IOException {
        Files.createDirectories(file.getParent());
        return Files.write(file, bytes(length, length));
    }

    /** Compares the names and every byte of the files below two folders. */
    public static void assertSameFiles(Path copy, Path original) throws IOException {
        assertThat(names(copy)).isNotEmpty().isEqualTo(names(original));
        for (Path name : names(original)) {
            assertThat(Files.mismatch(copy.resolve(name), original.resolve(name)))
                    .as("the first wrong byte of %s", name)
                    .isEqualTo(-1);
        }
    }

    private static List<Path> names(Path folder) throws IOException {
        try (Stream<Path> all = Files.walk(folder)) {
            return all.filter(Files::isRegularFile)
                    .map(folder::relativize)
                    .sorted()
                    .toList();
        }
    }
}

package org.steelworks.ops.admin.cuda;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.regex.Pattern;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.steelworks.core.io.Disk;
import org.steelworks.gpu.tensor.CudaBuild;

/**
 * A Python package with native libraries.
 *
 * @param unpackedBytes the total size of the files that {@link #unpack} writes, or an upper estimate
 */
public record Wheel(String name, long bytes, long unpackedBytes, String sha256) {
    /** Matches the libraries and licences to unpack. A matching path cannot escape the target folder. */
    private static final Pattern EXTRACTED_PATHS = Pattern.compile(
            "(?i)(\\w+/)+lib/[\\w-]+\\.so[.0-9]*|\\w[\\w.-]*\\.dist-info/(licenses/)?(license|notice)[\\w.]*");

    /** The packages of a build. */
    public static List<Wheel> pinned(CudaBuild build) throws IOException {
        try (InputStream in = Wheel.class.getResourceAsStream("wheels-" + build.tag() + ".txt")) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .filter(line -> !line.startsWith("#"))
                    .map(line -> line.split(" "))
                    .map(row -> new Wheel(row[0], Long.parseLong(row[1]), Long.parseLong(row[2]), row[3]))
                    .toList();
        }
    }

    /**
     * Extracts the libraries and licences. Preserves the directory layout, because the libraries load each other by
     * relative path.
     */
    void unpack(Path downloads, Path into) throws IOException {
        try (ZipFile zip = new ZipFile(downloads.resolve(name).toFile())) {
            for (ZipEntry entry : Collections.list(zip.entries())) {
                if (EXTRACTED_PATHS.matcher(entry.getName()).matches()) {
                    Path file = into.resolve(entry.getName());
                    Files.createDirectories(file.getParent());
                    try (InputStream in = zip.getInputStream(entry)) {
                        Files.copy(in, file);
                    }
                    Disk.sync(file);
                }
            }
        }
    }

    /** PyPI takes no version with a local part, such as {@code 2.7.1+cu128}. */
    public boolean isOnPypi() {
        return !name.contains("+");
    }
}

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

/**
 * A Python package with native libraries.
 *
 * @param unpackedBytes the total size of the files that {@link #unpack} writes
 */
public record Wheel(String name, long bytes, long unpackedBytes, String sha256) {
    /** Matches the libraries, licences, and PyTorch's headers and version. A matching path cannot escape the target folder. */
    private static final Pattern EXTRACTED_PATHS = Pattern.compile("(?i)(\\w+/)+lib/[\\w-]+\\.so[.0-9]*"
            + "|nvidia/\\w+/license\\.txt|\\w[\\w.-]*\\.dist-info/(licenses/)?(license|notice)[\\w.]*"
            + "|torch/include/(\\w+/)*[\\w+.-]+\\.h|torch/version\\.py");

    /** The packages of {@link TorchDownload#BUILD}. */
    public static List<Wheel> pinned() throws IOException {
        try (InputStream in = Wheel.class.getResourceAsStream("wheels.txt")) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .filter(line -> !line.startsWith("#"))
                    .map(line -> line.split(" "))
                    .map(row -> new Wheel(row[0], Long.parseLong(row[1]), Long.parseLong(row[2]), row[3]))
                    .toList();
        }
    }

    /**
     * Extracts what Steelworks needs. Preserves the directory layout, because the libraries load each other by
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
}

package org.steelworks.data.read;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Set;
import org.apache.commons.compress.archivers.zip.ZipArchiveEntry;
import org.apache.commons.compress.archivers.zip.ZipArchiveInputStream;
import org.apache.commons.compress.archivers.zip.ZipMethod;
import org.steelworks.data.read.record.DamagedInput;

/** Reads the single file in a zip archive. Directories and macOS metadata are ignored. A second file is an error. */
final class ZippedFile extends BlockStream {
    private static final Set<Integer> METHODS_WITHOUT_SIZE =
            Set.of(ZipMethod.STORED.getCode(), ZipMethod.DEFLATED.getCode(), ZipMethod.ENHANCED_DEFLATED.getCode());

    private final ZipArchiveInputStream zip;
    private String name;

    ZippedFile(InputStream compressed) {
        zip = new ZipArchiveInputStream(compressed, StandardCharsets.UTF_8.name(), true, true);
    }

    @Override
    public int read(byte[] into, int from, int length) throws IOException {
        if (name == null) {
            name = next();
            if (name == null) {
                throw new DamagedInput("the archive holds no file");
            }
        }
        int read = zip.read(into, from, length);
        if (read < 0) {
            String second = next();
            if (second != null) {
                throw new DamagedInput("the archive holds more than one file: " + name + " was read, " + second
                        + " and what follows were not; unpack it");
            }
        }
        return read;
    }

    /** Advances to the next file and returns its name, or null at the end. */
    private String next() throws IOException {
        for (ZipArchiveEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
            String entryName = entry.getName();
            String fileName = entryName.substring(entryName.lastIndexOf('/') + 1);
            boolean isMetadata =
                    entryName.startsWith("__MACOSX/") || fileName.startsWith("._") || fileName.equals(".DS_Store");
            if (entry.isDirectory() || isMetadata) {
                continue;
            }
            // Without a size, the library accepts more methods than it can read.
            boolean hasKnownEnd = entry.getCompressedSize() >= 0 || METHODS_WITHOUT_SIZE.contains(entry.getMethod());
            if (!hasKnownEnd || !zip.canReadEntryData(entry)) {
                throw new DamagedInput("the archive's " + entryName
                        + " is password-protected or uses an unknown compression method; create the archive again "
                        + "without it");
            }
            return entryName;
        }
        return null;
    }

    @Override
    public void close() throws IOException {
        zip.close();
    }
}

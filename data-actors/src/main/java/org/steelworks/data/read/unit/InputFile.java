package org.steelworks.data.read.unit;

import java.nio.file.Path;
import org.steelworks.data.read.Container;
import org.steelworks.data.read.format.RawFormat;
import org.steelworks.text.encoding.Encoding;

/**
 * One raw input file.
 *
 * @param set the index of its input set
 * @param source its name in reports: the path relative to the input folder, with forward slashes
 * @param bytes its size on disk
 * @param modifiedMs its modification time, so that a file that changes between runs is read again
 * @param format its format, never {@link RawFormat#AUTO}
 * @param container the layout of its records
 * @param encoding its text encoding
 */
public record InputFile(
        int set,
        String source,
        Path path,
        long bytes,
        long modifiedMs,
        RawFormat format,
        Container container,
        Encoding encoding) {
    /**
     * Whether the file can be split into independent byte ranges. Transcoded files cannot, because transcoding changes
     * the offsets.
     */
    boolean isSplittable() {
        return encoding == Encoding.UTF_8 && container.isSplittable(source, path);
    }
}

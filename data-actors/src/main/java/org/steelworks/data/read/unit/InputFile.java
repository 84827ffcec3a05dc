package org.steelworks.data.read.unit;

import java.nio.file.Path;
import org.steelworks.data.read.Container;
import org.steelworks.data.read.format.RawFormat;
import org.steelworks.text.encoding.Encoding;

/**
 * One raw file.
 *
 * @param set number of its input set
 * @param source its name in reports: relative to the folder it was found in, with forward slashes
 * @param bytes length on disk
 * @param modifiedMs time of its last change, so that a file which changes between runs is read anew
 * @param format decided, not {@link RawFormat#AUTO}
 * @param container how its records lie in it
 * @param encoding of its text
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
    /** Whether it may be cut into parts that are read on their own: places in the file say nothing of text that is recoded. */
    boolean isDivisible() {
        return encoding == Encoding.UTF_8 && container.isDivisible(source);
    }
}

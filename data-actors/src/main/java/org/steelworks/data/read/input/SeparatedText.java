package org.steelworks.data.read.input;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import org.steelworks.data.read.RawFile;
import org.steelworks.data.read.format.RawFormat;
import org.steelworks.data.read.record.DocumentSeparator;
import org.steelworks.data.read.record.ReadingRules;

/** Recognizes text files that use the {@link DocumentSeparator}. Earlier releases read it as a part of the text. */
public final class SeparatedText {
    /** Holds hundreds of typical documents, and keeps the look at each file short. */
    private static final int PROBE_BYTES = 1 << 20;

    private static final NameRule TEXT_NAMES = NameRule.of(RawFormat.DOCUMENT, ReadingRules.CORRECTED);
    private static final Pattern LINE =
            Pattern.compile("(?m)^[^!-~\r\n]{0,8}" + Pattern.quote(DocumentSeparator.TEXT) + "[ \t]*$");

    private SeparatedText() {}

    /** Whether a text file has a separator near its start. */
    public static boolean isSeparated(String name, Path path) throws IOException {
        try (InputStream in = RawFile.openUntilCorruption(name, path)) {
            // Without its zero bytes, UTF-16 shows the separator as ASCII does.
            String start = new String(in.readNBytes(PROBE_BYTES), StandardCharsets.ISO_8859_1).replace("\0", "");
            return start.contains(DocumentSeparator.TEXT) && LINE.matcher(start).find();
        }
    }

    /** Whether a file of an undetected format is named as a text, and has a separator near its start. */
    public static boolean isNamedAsTextAndSeparated(String name, Path path) throws IOException {
        return TEXT_NAMES.accepts(name) && Files.isReadable(path) && isSeparated(name, path);
    }
}

package org.steelworks.data.read;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Locale;
import java.util.regex.Pattern;
import org.steelworks.data.read.format.RawFormat;
import org.steelworks.data.read.record.ReadingRules;
import org.steelworks.text.encoding.Encoding;
import org.steelworks.text.encoding.TranscodingInputStream;

/** How records are laid out in a raw file. */
public enum Container {
    /** One record per line. */
    LINES,
    /** Plain text between blank lines. */
    PARAGRAPHS,
    /** The elements of one JSON array. */
    ARRAY,
    /** Lines of the jsonl files in a tar archive. */
    ARCHIVE,
    /** Rows of a Parquet file. */
    TABLE,
    /** Concatenated JSON values, each of which may span several lines. */
    VALUES,
    /** Delimiter-separated rows with a header. */
    CSV,
    /** Plain text that is one document. */
    WHOLE,
    /** A web page, which is one document. */
    HTML,
    /** An office document, whose text must be extracted. */
    OFFICE,
    /** Rows of the sheets of an Excel workbook. */
    WORKBOOK,
    /** Rows of an Arrow file. */
    ARROW,
    /** Records of a web crawl. */
    WARC;

    static final byte[] PARQUET_MAGIC = "PAR1".getBytes(StandardCharsets.US_ASCII);

    private static final int PROBE_BYTES = 4096;
    private static final Pattern CSV_FILE = Pattern.compile("\\.(csv|tsv)" + RawFile.OPTIONAL_COMPRESSION + "\\z");
    private static final Pattern SPREADSHEET = Pattern.compile("\\.(xls[xmb]?|ods)\\z");
    private static final Pattern ARROW_FILE = Pattern.compile("\\.(arrows?|feather)\\z");
    private static final byte[] ZIP_MAGIC = {'P', 'K', 3, 4};
    private static final Pattern WARC_FILE = Pattern.compile("\\.(warc|wet)" + RawFile.OPTIONAL_COMPRESSION + "\\z");
    private static final Pattern WARC_HEADER = Pattern.compile("WARC/\\d\\.\\d+\\r?\\n");
    /** Matches a JSON object that continues on the next line. A one-line object would end with its closing brace. */
    private static final Pattern MULTILINE_OBJECT = Pattern.compile("\\{([^\\r\\n]*[{\\[,])?[ \\t]*\\r?\\n");

    /**
     * Detects a file's layout from its name and content. Under the Steel-LLM compatibility rules, the data set's format
     * determines the layout instead.
     *
     * @param name the file name, whose extension identifies compression and archives
     * @param format may be {@link RawFormat#AUTO}, in which case plain text is reported as {@link #LINES}
     */
    public static Container of(String name, Path path, RawFormat format, Encoding encoding, ReadingRules rules)
            throws IOException {
        String lowerName = name.toLowerCase(Locale.ROOT);
        if (lowerName.endsWith(".tar.gz") || lowerName.endsWith(".tgz")) {
            return ARCHIVE;
        }
        if (rules == ReadingRules.COMPAT && format != RawFormat.AUTO && format != RawFormat.JSONL) {
            return ofFormat(format);
        }
        if (format.isPlainText()) {
            return ofFormat(format);
        }
        byte[] start = start(name, path, encoding);
        if (startsWith(start, PARQUET_MAGIC)) {
            return TABLE;
        }
        if (ARROW_FILE.matcher(lowerName).find()) {
            return ARROW;
        }
        if (SPREADSHEET.matcher(lowerName).find() || (lowerName.endsWith(".csv") && startsWith(start, ZIP_MAGIC))) {
            return WORKBOOK;
        }
        if (CSV_FILE.matcher(lowerName).find()) {
            return CSV;
        }
        String text = text(start);
        if (format == RawFormat.AUTO
                && (WARC_FILE.matcher(lowerName).find()
                        || WARC_HEADER.matcher(text).lookingAt())) {
            return WARC;
        }
        return text.startsWith("[") ? ARRAY : MULTILINE_OBJECT.matcher(text).lookingAt() ? VALUES : LINES;
    }

    private static boolean startsWith(byte[] start, byte[] magic) {
        return Arrays.equals(start, 0, Math.min(start.length, magic.length), magic, 0, magic.length);
    }

    /** Whether the file is a binary table, which has no text encoding. */
    public boolean isBinaryTable() {
        return this == TABLE || this == ARROW || this == WORKBOOK;
    }

    /** Whether a file can be split into byte ranges that are read independently. */
    public boolean isSplittable(String name, Path path) {
        return this == TABLE || (this == LINES && !RawFile.isCompressed(RawFile.nameWithCompression(name, path)));
    }

    /** Returns whether the file is a single document, which is split into several records if it is too long. */
    public boolean isOneDocument() {
        return this == WHOLE || this == HTML || this == OFFICE;
    }

    private static Container ofFormat(RawFormat format) {
        return switch (format) {
            case WIKI -> ARRAY;
            case ZHIHU, STARCODER -> TABLE;
            case TXT -> PARAGRAPHS;
            case DOCUMENT -> WHOLE;
            case PAGE -> HTML;
            case OFFICE -> OFFICE;
            case WARC -> WARC;
            default -> LINES;
        };
    }

    private static byte[] start(String name, Path path, Encoding encoding) throws IOException {
        try (InputStream in = TranscodingInputStream.of(RawFile.openUntilCorruption(name, path), encoding)) {
            return in.readNBytes(PROBE_BYTES);
        }
    }

    private static String text(byte[] start) {
        String text = new String(start, StandardCharsets.UTF_8);
        return (text.startsWith("\uFEFF") ? text.substring(1) : text).stripLeading();
    }
}

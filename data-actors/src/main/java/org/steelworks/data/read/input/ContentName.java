package org.steelworks.data.read.input;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.zip.ZipException;
import java.util.zip.ZipFile;
import org.steelworks.data.read.RawFile;
import org.steelworks.data.read.format.GenericReader;
import org.steelworks.data.read.format.RawFormat;
import org.steelworks.data.read.record.ReadingRules;
import org.steelworks.data.read.record.TextField;
import org.steelworks.text.chat.NormalizedKeys;

/** Gives a file that the user has named directly the extension that its content calls for. */
final class ContentName {
    private static final int PROBE_BYTES = 4096;
    private static final NameRule KNOWN = NameRule.of(RawFormat.AUTO, ReadingRules.CORRECTED);
    private static final Pattern ARCHIVE = Pattern.compile("(?i)\\.(tar\\.gz|tgz)\\z");
    private static final Pattern COMPRESSION = Pattern.compile("(?i)" + RawFile.OPTIONAL_COMPRESSION + "\\z");
    private static final Pattern CSV_NAME = named("csv|tsv");
    private static final Pattern TEXT_NAME = named("txt|text");
    /** Names whose readers look at the content themselves, or explain why they cannot read it. */
    private static final Pattern SELF_EXPLAINING_NAME =
            named("docx?|odt|rtf|epub|pdf|xls[xmb]?|ods|arrows?|feather|log");

    private static final Pattern OFFICE = Pattern.compile("%PDF-|\\{\\\\rtf|\\xd0\\xcf\\x11\\xe0");
    private static final Pattern ARROW = Pattern.compile("ARROW1\\x00|\\xff{4}..\\x00\\x00", Pattern.DOTALL);
    private static final Pattern HTML = Pattern.compile("(?i)(<\\?xml[^>]*>\\s*)?<(!doctype html|html)");
    private static final Pattern JSON_RECORDS = Pattern.compile("(\\[\\s*)?\\{\\s*\"[^\"\\n]*\"\\s*:");
    private static final Pattern COLUMN_NAME = Pattern.compile("|[^\\s].{0,39}");

    private ContentName() {}

    private static Pattern named(String extensions) {
        return Pattern.compile("(?is).*\\.(" + extensions + ")" + RawFile.OPTIONAL_COMPRESSION);
    }

    /** Returns the name, with another extension before that of its compression if the content needs one. */
    static String of(String name, Path path, TextField field) throws IOException {
        if (ARCHIVE.matcher(name).find() || SELF_EXPLAINING_NAME.matcher(name).matches()) {
            return name;
        }
        byte[] start;
        try (InputStream in = RawFile.openUntilCorruption(name, path)) {
            start = in.readNBytes(PROBE_BYTES);
        }
        String extension = RawFile.isCompressed(name) ? "" : binaryExtension(start, path);
        if (extension.isEmpty() && start.length > 0) {
            extension = textExtension(name, start, field);
        }
        return COMPRESSION.matcher(name).replaceFirst(extension + "$0");
    }

    private static String binaryExtension(byte[] start, Path path) throws IOException {
        String bytes = new String(start, StandardCharsets.ISO_8859_1);
        if (bytes.startsWith("PK\3\4")) {
            try (ZipFile zip = new ZipFile(path.toFile())) {
                if (zip.getEntry("xl/workbook.xml") != null) {
                    return ".xlsx";
                }
                return zip.getEntry("[Content_Types].xml") != null || zip.getEntry("mimetype") != null ? ".docx" : "";
            } catch (ZipException e) {
                return "";
            }
        }
        // The office reader tells its formats apart by their content.
        return OFFICE.matcher(bytes).lookingAt() ? ".doc" : ARROW.matcher(bytes).lookingAt() ? ".arrow" : "";
    }

    private static String textExtension(String name, byte[] start, TextField field) {
        // Without its zero bytes and its byte order mark, UTF-16 shows ASCII as UTF-8 does.
        String text =
                new String(start, StandardCharsets.UTF_8).replace("\0", "").replaceFirst("^[\\uFEFF\\uFFFD\\s]+", "");
        if (JSON_RECORDS.matcher(text).lookingAt()) {
            return !KNOWN.accepts(name) || CSV_NAME.matcher(name).matches() ? ".jsonl" : "";
        }
        if (TEXT_NAME.matcher(name).matches()) {
            return !field.equals(TextField.TEXT) && hasHeader(text, field.columns()::contains) ? ".csv" : "";
        }
        // Small token ids look like UTF-16, so a file of an unknown name needs a byte order mark to count as that.
        boolean hasMark = start.length > 1 && (start[0] & 0xFE) == 0xFE && (start[1] & 0xFE) == 0xFE;
        boolean hasZero = IntStream.range(0, start.length).anyMatch(i -> start[i] == 0);
        if (KNOWN.accepts(name) || (hasZero && !hasMark)) {
            return "";
        }
        if (HTML.matcher(text).lookingAt()) {
            return ".html";
        }
        Predicate<String> holdsText =
                column -> field.columns().contains(column) || GenericReader.isKnown(NormalizedKeys.normalize(column));
        return hasHeader(text, holdsText) ? ".csv" : ".txt";
    }

    /** Whether the first line consists of several column names, of which one passes the test. */
    private static boolean hasHeader(String text, Predicate<String> test) {
        List<String> cells =
                List.of(text.lines().findFirst().orElse("").replace("\"", "").split("[,;\t|]", -1));
        return cells.size() > 1
                && cells.stream().allMatch(COLUMN_NAME.asMatchPredicate())
                && cells.stream().anyMatch(test);
    }
}

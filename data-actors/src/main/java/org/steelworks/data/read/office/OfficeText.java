package org.steelworks.data.read.office;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.steelworks.data.read.record.DamagedInput;

/**
 * The visible text of a document, with a blank line between paragraphs.
 *
 * @param warnings a message for each page or chapter that could not be read
 */
public record OfficeText(String text, List<String> warnings) {
    /** The maximum number of characters in a document. */
    static final int MAX_CHARS = 64 << 20;

    static final String DAMAGED = "it is damaged, or not what its name says; download or export it again";
    static final String PROTECTED = "it is protected by a password; save it without one";

    private static final int HEADER_BYTES = 1024;
    private static final int MAX_WARNINGS = 100;

    /**
     * Extracts the text. The format is detected from the content, because documents often have the extension of a
     * related format.
     *
     * @param progress runs after each page of a PDF. The other formats have size limits instead
     */
    static OfficeText extract(Path file, Runnable progress) throws IOException {
        String fileHeader;
        try (InputStream in = Files.newInputStream(file)) {
            fileHeader = new String(in.readNBytes(HEADER_BYTES), StandardCharsets.ISO_8859_1);
        }
        List<String> warnings = new ArrayList<>();
        String text;
        if (fileHeader.startsWith("PK")) {
            text = extractZip(file, warnings);
        } else if (fileHeader.contains("%PDF-")) {
            text = PdfPages.read(file, warnings, progress);
        } else if (file.toString().toLowerCase(Locale.ROOT).matches("(?s).*\\.(pdf|epub)")) {
            throw new DamagedInput(
                    fileHeader.stripLeading().startsWith("<")
                            ? "it is a web page, not what its name says; download it again, or rename it to .html"
                            : DAMAGED);
        } else {
            text = LegacyWordText.extract(file, fileHeader);
        }
        if (text.length() > MAX_CHARS) {
            throw tooLong();
        }
        if (text.isBlank()) {
            throw new DamagedInput(
                    warnings.isEmpty() ? "it holds no text; if it is a scan, run OCR on it first" : warnings.get(0));
        }
        List<String> reportedWarnings = new ArrayList<>(warnings.subList(0, Math.min(warnings.size(), MAX_WARNINGS)));
        if (warnings.size() > MAX_WARNINGS) {
            reportedWarnings.add(
                    (warnings.size() - MAX_WARNINGS) + " more parts were left out; download or export the file again");
        }
        return new OfficeText(text, reportedWarnings);
    }

    static DamagedInput tooLong() {
        return new DamagedInput("it has more than " + MAX_CHARS + " characters; split it");
    }

    private static String extractZip(Path file, List<String> warnings) throws IOException {
        try (ZipParts parts = ZipParts.open(file)) {
            if (parts.has(EpubText.CONTAINER)) {
                return EpubText.extract(parts, warnings);
            }
            return parts.has(OpenDocumentText.CONTENT) ? OpenDocumentText.extract(parts) : WordText.of(parts);
        }
    }
}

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
 * @param losses a message for each page or chapter that could not be read
 */
public record OfficeText(String text, List<String> losses) {
    /** The maximum number of characters in a document. */
    static final int MAX_CHARS = 64 << 20;

    static final String DAMAGED = "it is damaged, or not what its name says; download or export it again";
    static final String PROTECTED = "it is protected by a password; save it without one";

    private static final int START_BYTES = 1024;
    private static final int MAX_LOSSES = 100;

    static OfficeText of(Path file) throws IOException {
        return of(file, () -> {});
    }

    /**
     * Extracts the text. The format is detected from the content, because documents often have the extension of a
     * related format.
     *
     * @param progress runs after each page of a PDF. The other formats have size limits instead
     */
    static OfficeText of(Path file, Runnable progress) throws IOException {
        String start;
        try (InputStream in = Files.newInputStream(file)) {
            start = new String(in.readNBytes(START_BYTES), StandardCharsets.ISO_8859_1);
        }
        List<String> losses = new ArrayList<>();
        String text;
        if (start.startsWith("PK")) {
            text = ofZip(file, losses);
        } else if (start.contains("%PDF-")) {
            text = PdfPages.read(file, losses, progress);
        } else if (file.toString().toLowerCase(Locale.ROOT).matches("(?s).*\\.(pdf|epub)")) {
            throw new DamagedInput(
                    start.stripLeading().startsWith("<")
                            ? "it is a web page, not what its name says; download it again, or rename it to .html"
                            : DAMAGED);
        } else {
            text = LegacyWordText.of(file, start);
        }
        if (text.length() > MAX_CHARS) {
            throw tooLong();
        }
        if (text.isBlank()) {
            throw new DamagedInput(
                    losses.isEmpty() ? "it holds no text; if it is a scan, run OCR on it first" : losses.get(0));
        }
        List<String> reportedLosses = new ArrayList<>(losses.subList(0, Math.min(losses.size(), MAX_LOSSES)));
        if (losses.size() > MAX_LOSSES) {
            reportedLosses.add(
                    (losses.size() - MAX_LOSSES) + " more parts were left out; download or export the file again");
        }
        return new OfficeText(text, reportedLosses);
    }

    static DamagedInput tooLong() {
        return new DamagedInput("it has more than " + MAX_CHARS + " characters; split it");
    }

    private static String ofZip(Path file, List<String> losses) throws IOException {
        try (ZipParts parts = ZipParts.open(file)) {
            if (parts.has(EpubText.CONTAINER)) {
                return EpubText.of(parts, losses);
            }
            return parts.has(OpenDocumentText.CONTENT) ? OpenDocumentText.of(parts) : WordText.of(parts);
        }
    }
}

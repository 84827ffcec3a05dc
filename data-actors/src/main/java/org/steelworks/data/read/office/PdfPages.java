package org.steelworks.data.read.office;

import java.io.IOException;
import java.io.Writer;
import java.nio.file.Path;
import java.text.Normalizer;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.apache.pdfbox.Loader;
import org.apache.pdfbox.pdmodel.PDDocument;
import org.apache.pdfbox.pdmodel.PDPage;
import org.apache.pdfbox.pdmodel.encryption.InvalidPasswordException;
import org.apache.pdfbox.pdmodel.font.PDFont;
import org.apache.pdfbox.pdmodel.interactive.form.PDAcroForm;
import org.apache.pdfbox.pdmodel.interactive.form.PDChoice;
import org.apache.pdfbox.pdmodel.interactive.form.PDField;
import org.apache.pdfbox.pdmodel.interactive.form.PDTextField;
import org.apache.pdfbox.text.PDFTextStripper;
import org.apache.pdfbox.text.TextPosition;
import org.steelworks.data.read.page.PlainTextBuilder;
import org.steelworks.data.read.record.DamagedInput;

/** Collects the lines that PDFBox finds, with their positions. */
final class PdfPages extends PDFTextStripper {
    private static final Pattern MONOSPACED_FONT =
            Pattern.compile("(?i)mono(?!type)|courier|consol|menlo|cmtt|cmsltt|sftt|nimbusmon|typewriter");
    /** Some fonts map Chinese characters to the Kangxi radicals that look the same. */
    private static final Pattern RADICAL = Pattern.compile("[\u2F00-\u2FD5]");

    private static final Pattern DOT_LEADER = Pattern.compile("(?: ?\\.){6,}+ ?");
    /** The gap in ems above which words belong to separate columns. Spaces in justified text are narrower. */
    private static final float COLUMN_GAP = 1.8f;

    private record Word(String text, List<TextPosition> glyphs) {}

    private final List<PdfLine.Page> pages = new ArrayList<>();
    private final List<Word> words = new ArrayList<>();
    private final Map<PDFont, Boolean> monospacedFonts = new IdentityHashMap<>();
    private final List<String> warnings;
    private final Runnable progress;
    private List<PdfLine> lines = new ArrayList<>();
    private long characters;

    private PdfPages(List<String> warnings, Runnable progress) {
        this.warnings = warnings;
        this.progress = progress;
        // The default of 0.3 misses the tight spaces of justified lines before a wide letter.
        setAverageCharTolerance(0.2f);
    }

    /**
     * Extracts the text of all pages, followed by the form field values.
     *
     * @param warnings receives a warning for each damaged page
     * @param progress runs after each page
     */
    static String read(Path file, List<String> warnings, Runnable progress) throws IOException {
        PdfPages reader = new PdfPages(warnings, progress);
        String fields;
        try (PDDocument document = Loader.loadPDF(file.toFile())) {
            reader.writeText(document, Writer.nullWriter());
            fields = reader.fields(document);
        } catch (InvalidPasswordException e) {
            throw new DamagedInput(OfficeText.PROTECTED);
        }
        return (PdfText.of(reader.pages) + "\n\n" + fields).strip();
    }

    /** Returns one line per filled text or choice field, prefixed with its label if it has one. */
    private String fields(PDDocument pdf) {
        PlainTextBuilder text = new PlainTextBuilder();
        try {
            // Without an argument, PDFBox would first draw the fields.
            PDAcroForm form = pdf.getDocumentCatalog().getAcroForm(null);
            for (PDField field : form == null ? List.<PDField>of() : form.getFieldTree()) {
                String value = value(field);
                if (!value.isBlank()) {
                    String label = field.getAlternateFieldName();
                    text.appendVerbatim(label == null || label.isBlank() ? value : label + ": " + value);
                    text.ensureNewLine();
                }
            }
        } catch (RuntimeException e) {
            warnings.add("its form fields are damaged and were left out; download or export the file again");
        }
        return text.toString();
    }

    private static String value(PDField field) {
        if (field instanceof PDChoice choice) {
            return String.join(", ", choice.getValue());
        }
        return field instanceof PDTextField textField && !textField.isPassword() ? textField.getValue() : "";
    }

    @Override
    public void processPage(PDPage page) throws IOException {
        lines = new ArrayList<>();
        words.clear();
        // Merged documents have new fonts on every page, which must not all stay in memory.
        monospacedFonts.clear();
        try {
            super.processPage(page);
            writeLineSeparator();
        } catch (IOException | RuntimeException e) {
            warnings.add(
                    "page " + getCurrentPageNo() + " is damaged and was left out; download or export the file again");
        }
        if (characters > OfficeText.MAX_CHARS) {
            throw OfficeText.tooLong();
        }
        boolean rotated = page.getRotation() % 180 != 0;
        pages.add(new PdfLine.Page(
                lines,
                rotated ? page.getCropBox().getWidth() : page.getCropBox().getHeight()));
        progress.run();
    }

    @Override
    protected void writeString(String text, List<TextPosition> glyphs) {
        if (!glyphs.isEmpty()) {
            words.add(new Word(text, List.copyOf(glyphs)));
        }
    }

    @Override
    protected void writeParagraphSeparator() {
        writeLineSeparator();
    }

    @Override
    protected void writeLineSeparator() {
        List<TextPosition> glyphs = words.stream()
                .flatMap(word -> word.glyphs().stream())
                .filter(glyph -> !glyph.getUnicode().isBlank())
                .toList();
        if (!glyphs.isEmpty()) {
            List<TextPosition> bySize = new ArrayList<>(glyphs);
            bySize.sort((a, b) -> Float.compare(fontSize(a), fontSize(b)));
            TextPosition typicalGlyph = bySize.get(bySize.size() * 2 / 3);
            String text = text(typicalGlyph);
            characters += text.length();
            if (!text.isEmpty()) {
                lines.add(new PdfLine(
                        text,
                        (float) glyphs.stream()
                                .mapToDouble(TextPosition::getXDirAdj)
                                .min()
                                .orElseThrow(),
                        (float) glyphs.stream()
                                .mapToDouble(PdfPages::right)
                                .max()
                                .orElseThrow(),
                        typicalGlyph.getY(),
                        fontSize(typicalGlyph),
                        glyphs.stream().filter(this::isMonospaced).count() * 10 >= glyphs.size() * 9L));
            }
        }
        words.clear();
    }

    private String text(TextPosition typicalGlyph) {
        Paragraphs text = new Paragraphs();
        TextPosition previousGlyph = null;
        for (Word word : words) {
            TextPosition first = word.glyphs().get(0);
            float gap =
                    previousGlyph == null ? 0 : (first.getXDirAdj() - right(previousGlyph)) / fontSize(typicalGlyph);
            if (previousGlyph != null && !isJoined(previousGlyph, first, gap)) {
                boolean code = isMonospaced(previousGlyph) && isMonospaced(first);
                int spaces = code ? Math.max(1, Math.min(40, Math.round(gap / 0.55f))) : 1;
                text.append(gap > COLUMN_GAP && !code ? "\t" : " ".repeat(spaces), Paragraphs.BASELINE);
            }
            // PDFBox has expanded ligatures and reordered right-to-left text in the word, but not in its glyphs.
            if (word.glyphs().stream().allMatch(glyph -> scriptMarker(glyph, typicalGlyph) == Paragraphs.BASELINE)) {
                text.append(word.text().replace('\u00AD', '\u2010'), Paragraphs.BASELINE);
            } else {
                word.glyphs()
                        .forEach(
                                glyph -> text.append(normalize(glyph.getUnicode()), scriptMarker(glyph, typicalGlyph)));
            }
            previousGlyph = word.glyphs().get(word.glyphs().size() - 1);
        }
        text.endParagraph();
        String line = DOT_LEADER.matcher(text.toString()).replaceAll("\t");
        return RADICAL.matcher(line).replaceAll(radical -> normalize(radical.group()));
    }

    /**
     * Whether no space should be inserted between two glyphs. Justification adds small gaps between Chinese characters.
     */
    private static boolean isJoined(TextPosition previousGlyph, TextPosition nextGlyph, float gap) {
        return previousGlyph.getUnicode().isBlank()
                ? gap <= COLUMN_GAP
                : gap < 0.5f && isUnspaced(previousGlyph) && isUnspaced(nextGlyph);
    }

    private static boolean isUnspaced(TextPosition glyph) {
        return glyph.getUnicode().codePoints().anyMatch(PlainTextBuilder::isUnspaced);
    }

    private static char scriptMarker(TextPosition glyph, TextPosition typicalGlyph) {
        float rise = (typicalGlyph.getYDirAdj() - glyph.getYDirAdj()) / fontSize(typicalGlyph);
        if (fontSize(glyph) > 0.85f * fontSize(typicalGlyph) || Math.abs(rise) < 0.1f) {
            return Paragraphs.BASELINE;
        }
        return rise > 0 ? '^' : '_';
    }

    private boolean isMonospaced(TextPosition glyph) {
        return !isUnspaced(glyph)
                && monospacedFonts.computeIfAbsent(
                        glyph.getFont(),
                        font -> font != null
                                && MONOSPACED_FONT
                                        .matcher(String.valueOf(font.getName()))
                                        .find());
    }

    private static String normalize(String text) {
        return text.matches("[\u2F00-\u2FD5\uFB00-\uFB06]") ? Normalizer.normalize(text, Normalizer.Form.NFKC) : text;
    }

    private static float right(TextPosition glyph) {
        return glyph.getXDirAdj() + glyph.getWidthDirAdj();
    }

    /**
     * The font size, rounded to a tenth of a point so that equal sizes compare equal. Bitmap fonts often declare no
     * usable size.
     */
    private static float fontSize(TextPosition glyph) {
        float declared = Math.abs(glyph.getYScale());
        return declared < 2 ? 10 : Math.round(declared * 10) / 10f;
    }
}

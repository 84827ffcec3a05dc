package org.steelworks.data.read.office;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.apache.pdfbox.cos.COSName;
import org.apache.pdfbox.pdmodel.PDDocument;
import org.apache.pdfbox.pdmodel.PDPage;
import org.apache.pdfbox.pdmodel.PDPageContentStream;
import org.apache.pdfbox.pdmodel.font.PDType1Font;
import org.apache.pdfbox.pdmodel.font.Standard14Fonts;
import org.apache.pdfbox.pdmodel.interactive.form.PDAcroForm;
import org.apache.pdfbox.pdmodel.interactive.form.PDTextField;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PdfTextTest {
    private static final List<String> LINES = List.of(
            "The foundry poured its first bell in the spring, when the fur-",
            "nace had been burning for nine days and the moulds were",
            "dry enough to take the metal without cracking, and a well-",
            "trained crew stood ready with their ladles beside the long",
            "channel that led from the tap hole down to the casting pit",
            "where the clay had been buried.");
    private static final String JOINED = "The foundry poured its first bell in the spring, when the furnace had been"
            + " burning for nine days and the moulds were dry enough to take the metal without cracking, and a"
            + " well-trained crew stood ready with their ladles beside the long channel that led from the tap hole down"
            + " to the casting pit where the clay had been buried.";

    @TempDir
    Path folder;

    private static void drawText(PDPageContentStream page, String text, float size, float y) throws IOException {
        page.beginText();
        page.setFont(new PDType1Font(Standard14Fonts.FontName.TIMES_ROMAN), size);
        page.newLineAtOffset(60, y);
        page.showText(text);
        page.endText();
    }

    /** Builds a page with 12-point line spacing, in which each character is 10 points wide and high. */
    private static PdfLine.Page page(String... lines) {
        List<PdfLine> pdfLines = new ArrayList<>();
        for (String line : lines) {
            if (!line.isEmpty()) {
                pdfLines.add(new PdfLine(
                        line,
                        50,
                        50 + 10 * line.length(),
                        60 + 12 * List.of(lines).indexOf(line),
                        10,
                        false));
            }
        }
        return new PdfLine.Page(pdfLines, 800);
    }

    @ParameterizedTest
    @CsvSource({"Bells and Their Makers, Page # of 3", "Chapter @ #, Draft", "'', - # -", "#, Foundry Press | #"})
    void shouldJoinSentencesAcrossPagesAndStripHeadersAndFooters(String header, String footer) throws IOException {
        Path file = folder.resolve("bells.pdf");
        try (PDDocument document = new PDDocument()) {
            for (int i = 0; i < 3; i++) {
                PDPage page = new PDPage();
                document.addPage(page);
                try (PDPageContentStream content = new PDPageContentStream(document, page)) {
                    String number = String.valueOf(i + 11);
                    drawText(content, footer.replace("#", number), 9, 40);
                    drawText(content, header.replace("#", number).replace('@', (char) ('A' + i)), 9, 760);
                    drawText(content, LINES.get(2 * i), 11, 720);
                    drawText(content, LINES.get(2 * i + 1), 11, 706);
                    if (i == 0) {
                        drawText(content, "* It weighed a ton.", 8, 100);
                    }
                }
            }
            document.save(file.toFile());
        }

        AtomicInteger progress = new AtomicInteger();
        assertThat(OfficeText.extract(file, progress::incrementAndGet).text())
                .isEqualTo(JOINED + "\n\n* It weighed a ton.");
        assertThat(progress).as("each page restarts the time limit").hasValue(3);
    }

    private static PDTextField field(PDAcroForm form, String label, String value) {
        PDTextField field = new PDTextField(form);
        field.setAlternateFieldName(label);
        field.getCOSObject().setString(COSName.V, value);
        return field;
    }

    @Test
    void shouldPutFilledFormFieldsAfterThePages() throws IOException {
        Path file = folder.resolve("order.pdf");
        try (PDDocument document = new PDDocument()) {
            document.addPage(new PDPage());
            try (PDPageContentStream content = new PDPageContentStream(document, document.getPage(0))) {
                drawText(content, "Order for a bell", 11, 720);
            }
            PDAcroForm form = new PDAcroForm(document);
            PDTextField secret = field(form, "PIN", "1234");
            secret.setPassword(true);
            form.setFields(List.of(
                    field(form, "Metal", "Bronze"), field(form, "Weight", ""), secret, field(form, null, "By\rMay")));
            document.getDocumentCatalog().setAcroForm(form);
            document.save(file.toFile());
        }

        assertThat(OfficeText.extract(file, () -> {}).text()).isEqualTo("Order for a bell\n\nMetal: Bronze\nBy\nMay");
    }

    @Test
    void shouldJoinChineseAndJapaneseLinesWithoutASpace() {
        assertThat(PdfText.of(
                        List.of(page("铁匠把烧红的铁条放在铁", "砧上反复地捶打，直到它"), page("变成刀。", "", "鍛冶屋は赤い鉄を何度もた", "たいて刀にする。"))))
                .isEqualTo("铁匠把烧红的铁条放在铁砧上反复地捶打，直到它变成刀。\n\n鍛冶屋は赤い鉄を何度もたたいて刀にする。");
    }

    @Test
    void shouldKeepListsRowsAndSimilarFirstLines() {
        List<PdfLine.Page> pages = List.of(
                page("Sample 17 held:", "• tin", "• lead"),
                page("Sample 4 held:", "tin\t12", "lead\t3"),
                page("1890", "was dry."));

        assertThat(PdfText.of(pages))
                .isEqualTo("Sample 17 held:\n• tin\n• lead\n\nSample 4 held:\ntin\t12\nlead\t3\n\n1890\nwas dry.");
    }

    @ParameterizedTest
    @CsvSource({
        "tem-, pered, '', ''",
        "cast-, iron, a cast-iron pot, -",
        "non-, sense, '', ''",
        "self-, ish, '', ''",
        "self-, taught, '', -",
        "carbon-, based, '', -",
        "state-of-, the-art, '', -",
        "Anglo-, Saxon, '', -",
        "FUR-, NACE, '', ''",
        "1890-, 1900, '', -",
        "high-, land, the highland, ''",
        "Eisen-, und Stahlwerk, '', '- '"
    })
    void shouldKeepTheHyphenOfCompoundsOnly(String line, String next, String otherText, String expectedJoiner) {
        assertThat(new HyphenRule(Stream.of(otherText, line, next)).joiner(line, next))
                .isEqualTo(expectedJoiner);
    }
}

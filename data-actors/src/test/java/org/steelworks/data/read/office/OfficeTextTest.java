package org.steelworks.data.read.office;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.apache.poi.xwpf.usermodel.XWPFDocument;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class OfficeTextTest {
    private static final String CONTAINER =
            "<container><rootfiles><rootfile full-path='b/p.opf'/></rootfiles></container>";
    private static final String PACKAGE = """
            <o:package xmlns:o='x'><o:manifest><o:item id='n' href='n.xhtml' properties='nav'/>
            <o:item id='a' href='../t/a%20a.xhtml'/><o:item id='b' href='b.xhtml'/><o:item id='x' href='x.xhtml'/>
            </o:manifest><o:spine><o:itemref idref='n'/><o:itemref idref='b'/><o:itemref idref='a'/></o:spine></o:package>""";

    @TempDir
    Path folder;

    private Path zip(String... namesAndContents) throws IOException {
        Path file = folder.resolve("document");
        try (ZipOutputStream zip = new ZipOutputStream(Files.newOutputStream(file))) {
            for (int i = 0; i < namesAndContents.length; i += 2) {
                zip.putNextEntry(new ZipEntry(namesAndContents[i]));
                zip.write(namesAndContents[i + 1].getBytes(UTF_8));
            }
        }
        return file;
    }

    private Path writeEpub(String name, String content) throws IOException {
        return zip(
                "META-INF/container.xml",
                CONTAINER,
                "b/p.opf",
                PACKAGE,
                "b/n.xhtml",
                "<p>Contents",
                "b/x.xhtml",
                "<p>Not in the spine",
                name,
                content,
                "b/b.xhtml",
                "<!DOCTYPE html [<!ENTITY who 'Zo&euml;'>]><html><head><title/><style>p {top: 0}</style></head>"
                        + "<body><p>&who;&nbsp;paid &pound;5&hellip;</p><div class='sidebar'>A tip</div></body></html>");
    }

    @Test
    void shouldReadEpubChaptersInSpineOrderAndDecodeEntities() throws IOException {
        OfficeText text = OfficeText.extract(
                writeEpub("t/a a.xhtml", "<p>5 m<sup>2</sup><span epub:type='pagebreak'>7</span>"), () -> {});

        assertThat(text.text()).isEqualTo("Zoë paid £5…\n\nA tip\n\n5 m^2");
        assertThat(text.warnings()).isEmpty();
    }

    @Test
    void shouldReadCdataInAChapterAsText() throws IOException {
        String chapter =
                "<style>/*<![CDATA[*/ p {top: 0}</style><!-- <![CDATA[ --><p>If <![CDATA[a<b> &lt; $1]]>, stop.";

        assertThat(OfficeText.extract(writeEpub("t/a a.xhtml", chapter), () -> {})
                        .text())
                .endsWith("A tip\n\nIf a<b> &lt; $1, stop.");
    }

    @Test
    void shouldNotTakeTheStartOfALongerNameForAKeyword() throws IOException {
        Path epub = zip(
                "META-INF/container.xml",
                CONTAINER,
                "b/p.opf",
                "<package><manifest><item id='a' href='a.xhtml' properties='navío'/></manifest>"
                        + "<spine><itemref idref='a'/></spine></package>",
                "b/a.xhtml",
                "<p><styleé><![CDATA[a<b>]]></styleé>");
        Path rtf = Files.writeString(
                folder.resolve("a.rtf"), "{\\rtf1\\ansi\\pard Iron {\\deletedé ore}\\par}", ISO_8859_1);

        assertThat(OfficeText.extract(epub, () -> {}).text()).isEqualTo("a<b>");
        assertThat(OfficeText.extract(rtf, () -> {}).text()).isEqualTo("Iron é ore");
    }

    @Test
    void shouldReportAMissingChapterAndRefuseEncryptedOnes() throws IOException {
        assertThat(OfficeText.extract(writeEpub("other", ""), () -> {}).warnings())
                .containsExactly("its part t/a a.xhtml is missing; download or export the file again");
        Path encrypted = writeEpub("META-INF/encryption.xml", "<e><c:CipherReference URI='b/b.xhtml'/></e>");
        assertThatThrownBy(() -> OfficeText.extract(encrypted, () -> {})).hasMessageContaining("DRM");
    }

    private static Path withDeclaredSize(int size, Path zip) throws IOException {
        byte[] bytes = Files.readAllBytes(zip);
        int lastEntry = new String(bytes, ISO_8859_1).lastIndexOf("PK\u0001\u0002");
        ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN).putInt(lastEntry + 24, size);
        return Files.write(zip, bytes);
    }

    @Test
    void shouldRefusePartsThatExpandBeyondTheLimitOrTheirDeclaredSize() {
        assertThatThrownBy(() -> OfficeText.extract(withDeclaredSize(1 << 30, writeEpub("t/a a.xhtml", "a")), () -> {}))
                .hasMessage("its text expands to more than the limit of 256 MiB; split the document");
        assertThatThrownBy(
                        () -> OfficeText.extract(withDeclaredSize(1 << 30, zip("word/document.xml", "<a/>")), () -> {}))
                .hasMessageContaining("word/document.xml expands to more than the limit of 256 MiB");
        assertThatThrownBy(() ->
                        OfficeText.extract(withDeclaredSize(10, zip("word/document.xml", " ".repeat(1000))), () -> {}))
                .hasMessageContaining("expands beyond its declared size");
    }

    private static String wordXml(String content) {
        return "<w:part xmlns:w='w'>"
                + content.replaceAll("<(/?)", "<$1w:")
                        .replace("[", "<w:r><w:t>")
                        .replace("]", "</w:t></w:r>")
                + "</w:part>";
    }

    @Test
    void shouldAppendDocxFootnotesAndOmitCommentsAndDeletedText() throws IOException {
        Path file = zip(
                "word/document.xml",
                wordXml("""
                        <p>[Bronze]<r><footnoteReference w:id='1'/></r>[ is ]<del><r><delText>soft</delText>
                        <footnoteReference w:id='2'/></r></del><ins>[hard]</ins><r><endnoteReference w:id='1'/></r>
                        <moveFrom>[moved]</moveFrom><r><commentReference w:id='1'/></r>
                        <r><rPr><vanish/></rPr><t>hidden</t></r><r><txbxContent><p>[A box]</p></txbxContent></r>[.]</p>
                        <p><pPr><numPr><ilvl w:val='0'/><numId w:val='4'/></numPr></pPr>[10]
                        <r><rPr><vertAlign w:val='superscript'/></rPr><t>3</t></r></p>
                        <tbl><tr><tc><p>[Tin]</p></tc><tc><p>[12]</p></tc></tr></tbl>"""),
                "word/_rels/document.xml.rels",
                "<Relationships><Relationship Type='a/numbering' Target='n.xml'/></Relationships>",
                "word/n.xml",
                wordXml(
                        "<abstractNum w:abstractNumId='0'><lvl w:ilvl='0'><start w:val='2'/><numFmt w:val='lowerLetter'/>"
                                + "<lvlText w:val='%1)'/></lvl></abstractNum><num w:numId='4'><abstractNumId w:val='0'/></num>"),
                "word/footnotes.xml",
                wordXml("<footnote w:id='1'><p><r><footnoteRef/></r>[ An alloy.]</p></footnote>"
                        + "<footnote w:id='2'><p>[Deleted.]</p></footnote>"),
                "word/endnotes.xml",
                wordXml("<endnote w:id='1'><p>[When cold.]</p></endnote>"),
                "word/comments.xml",
                wordXml("<comment w:id='1'><p>[Really?]</p></comment>"));

        assertThat(OfficeText.extract(file, () -> {}).text())
                .isEqualTo("Bronze is hard.\n\nA box\n\nb) 10^3\n\nTin\t12\n\nAn alloy.\n\nWhen cold.");
    }

    @Test
    void shouldKeepEmojiAndMathSymbolsInDocx() throws IOException {
        Path file = zip("word/document.xml", wordXml("""
                        <p>[Hot ]<r><AlternateContent><Choice><symEx w:char='1F525'/></Choice>
                        <Fallback><t>🔥</t></Fallback></AlternateContent></r></p>
                        <p><nary><naryPr><chr w:val='∑'/></naryPr><sub>[i]</sub><e>[ a]</e></nary>[ = ]
                        <nary><naryPr/><e>[f]</e></nary></p>"""));

        assertThat(OfficeText.extract(file, () -> {}).text()).isEqualTo("Hot 🔥\n\n∑_i a = ∫f");
    }

    @Test
    void shouldPutOpenDocumentAndRtfNotesAfterTheBody() throws IOException {
        Path odtFile = zip(
                "content.xml",
                "<text><tracked-changes><p>soft</p></tracked-changes><p>Bronze<note><note-citation>1</note-citation>"
                        + "<note-body><p>An alloy.</p></note-body></note> is<s/>hard<annotation><p>Really?</p></annotation>.</p></text>");
        Path rtfFile = Files.writeString(
                folder.resolve("a.rtf"),
                "{\\rtf1\\ansi{\\header Draft}\\pard Bronze{\\footnote\\pard An {\\i alloy}.} is {\\deleted soft}hard"
                        + "{\\*\\annotation Really?}.\\par}");

        assertThat(OfficeText.extract(odtFile, () -> {}).text()).isEqualTo("Bronze is hard.\n\nAn alloy.");
        assertThat(OfficeText.extract(rtfFile, () -> {}).text()).isEqualTo("Bronze is hard.\n\nAn alloy.");
    }

    /** Tika reads the embedded document with the schemas in poi-ooxml-full. */
    @Test
    void shouldReadADocxThatIsEmbeddedInRtf() throws IOException {
        ByteArrayOutputStream docx = new ByteArrayOutputStream();
        try (XWPFDocument document = new XWPFDocument()) {
            document.createParagraph().createRun().setText("Tin is soft.");
            document.write(docx);
        }
        // An OLE 1 object: its version, format, class name, two empty names, size and content.
        ByteBuffer object = ByteBuffer.allocate(29 + docx.size()).order(ByteOrder.LITTLE_ENDIAN);
        object.putInt(0x501).putInt(2).putInt(5).put("Word\0".getBytes(UTF_8)).putLong(0);
        object.putInt(docx.size()).put(docx.toByteArray());
        Path rtf = Files.writeString(
                folder.resolve("a.rtf"),
                "{\\rtf1\\ansi\\pard Bronze is hard.\\par{\\object\\objemb{\\*\\objdata "
                        + HexFormat.of().formatHex(object.array()) + "}}}");

        assertThat(OfficeText.extract(rtf, () -> {}).text()).contains("Bronze is hard.", "Tin is soft.");
    }

    @Test
    void shouldReportTheActualFileType() throws IOException {
        Path page = Files.writeString(folder.resolve("a.pdf"), "<html>Please log in");

        assertThatThrownBy(() -> OfficeText.extract(page, () -> {})).hasMessageContaining("it is a web page");
        assertThatThrownBy(() -> OfficeText.extract(zip("a.txt", "a"), () -> {}))
                .hasMessageContaining("it is a zip archive");
        assertThatThrownBy(() -> OfficeText.extract(zip("word/document.xml", "<a><b></a>"), () -> {}))
                .hasMessageStartingWith("its part word/document.xml is not valid XML");
    }
}

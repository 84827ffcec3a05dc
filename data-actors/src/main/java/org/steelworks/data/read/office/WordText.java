package org.steelworks.data.read.office;

import static org.steelworks.data.read.office.XmlEvents.attribute;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import javax.xml.stream.XMLStreamReader;
import org.jsoup.nodes.Element;
import org.steelworks.data.read.record.DamagedInput;

/**
 * Extracts the text of a DOCX file: the body with all tracked changes accepted, followed by the footnotes and endnotes.
 * Comments, hidden text, page headers and page footers are omitted. Tika's parser is not used because it cannot omit
 * comments or move notes.
 */
final class WordText implements XmlEvents {
    private static final String DEFAULT_BODY = "word/document.xml";
    private static final Set<String> SKIPPED_ELEMENTS =
            Set.of("del", "moveFrom", "rt", "Fallback", "tabs", "pPrChange", "rPrChange", "sectPr");
    private static final Set<String> FALSE_VALUES = Set.of("0", "false", "off");

    /** The prefix and suffix to write for each equation element. */
    private static final Map<String, List<String>> EQUATION_DELIMITERS = Map.of(
            "num", List.of("(", ")/"),
            "den", List.of("(", ")"),
            "d", List.of("(", ")"),
            "rad", List.of("√(", ")"));

    private final WordNumbering numbering;
    /** A stack with the body at the bottom, and the open text boxes above it. */
    private final Deque<Paragraphs> textStack = new ArrayDeque<>(List.of(new Paragraphs()));
    /**
     * The footnotes and endnotes that the text references. Word keeps a note in the file after its reference is
     * deleted.
     */
    private final Set<String> referencedNotes = new HashSet<>();

    private boolean inText;
    private boolean hidden;
    private boolean afterNoteMark;
    private char script = Paragraphs.BASELINE;
    private char equationScript = Paragraphs.BASELINE;
    /** The symbol of the current n-ary operator (sum, product or integral). Word omits the symbol for an integral. */
    private String operator = "";

    private String numberingId = "";
    private String listLevel = "0";

    private WordText(WordNumbering numbering) {
        this.numbering = numbering;
    }

    static String of(ZipParts parts) throws IOException {
        String body = related(parts, "").getOrDefault("officeDocument", DEFAULT_BODY);
        if (!parts.has(body) || body.startsWith("xl/") || body.startsWith("ppt/")) {
            throw new DamagedInput("it is a zip archive, but not a Word, OpenDocument or EPUB file; check its name");
        }
        Map<String, String> related = related(parts, body);
        String numberingPart = related.getOrDefault("numbering", "");
        WordText text = new WordText(
                new WordNumbering(parts.has(numberingPart) ? parts.parseXml(numberingPart) : new Element("none")));
        parts.stream(body, text);
        for (String kind : List.of("footnote", "endnote")) {
            if (text.referencedNotes.stream().anyMatch(note -> note.startsWith(kind))) {
                parts.stream(related.getOrDefault(kind + "s", "word/" + kind + "s.xml"), text);
            }
        }
        return text.textStack.element().toString();
    }

    /** Returns the targets of a part's relationships, keyed by the last segment of the relationship type URI. */
    private static Map<String, String> related(ZipParts parts, String part) throws IOException {
        int nameStart = part.lastIndexOf('/') + 1;
        String relationships = part.substring(0, nameStart) + "_rels/" + part.substring(nameStart) + ".rels";
        Map<String, String> related = new HashMap<>();
        if (parts.has(relationships)) {
            for (Element relationship : parts.parseXml(relationships).select("*|Relationship")) {
                String type = relationship.attr("Type");
                related.put(
                        type.substring(type.lastIndexOf('/') + 1), ZipParts.resolve(part, relationship.attr("Target")));
            }
        }
        return related;
    }

    @Override
    public boolean start(String name, XMLStreamReader xml) throws DamagedInput {
        switch (name) {
            case "r" -> {
                hidden = false;
                script = equationScript;
            }
            case "t" -> inText = true;
            case "footnoteRef", "endnoteRef" -> afterNoteMark = true;
            case "vanish" -> hidden = !FALSE_VALUES.contains(attribute(xml, "val"));
            case "vertAlign" ->
                script = switch (attribute(xml, "val")) {
                    case "superscript" -> '^';
                    case "subscript" -> '_';
                    default -> Paragraphs.BASELINE;
                };
            case "sup" -> equationScript = '^';
            case "sub" -> equationScript = '_';
            case "tab", "ptab" -> add("\t");
            case "br", "cr" -> add("\n");
            case "noBreakHyphen" -> add("-");
            case "symEx" -> addEmoji(attribute(xml, "char"));
            case "naryPr" -> operator = "∫";
            case "chr" -> operator = attribute(xml, "val");
            case "numId" -> numberingId = attribute(xml, "val");
            case "ilvl" -> listLevel = attribute(xml, "val");
            case "tc" -> textStack.element().beginCell();
            case "txbxContent" -> textStack.push(new Paragraphs());
            case "footnoteReference", "endnoteReference" ->
                referencedNotes.add(name.replace("Reference", "") + attribute(xml, "id"));
            case "footnote", "endnote" -> {
                return referencedNotes.contains(name + attribute(xml, "id"));
            }
            default -> addEquationDelimiter(name, 0);
        }
        return !SKIPPED_ELEMENTS.contains(name);
    }

    @Override
    public void characters(String text) throws DamagedInput {
        if (inText && !hidden) {
            textStack.element().appendChecked(afterNoteMark ? text.stripLeading() : text, script);
            afterNoteMark &= text.isBlank();
        }
    }

    @Override
    public void end(String name) throws DamagedInput {
        switch (name) {
            case "t" -> inText = false;
            case "sup", "sub" -> equationScript = Paragraphs.BASELINE;
            case "naryPr" -> textStack.element().appendChecked(operator, equationScript);
            case "pPr" -> {
                add(numbering.nextLabel(numberingId, listLevel));
                numberingId = "";
                listLevel = "0";
            }
            case "p", "tbl" -> textStack.element().endParagraph();
            case "tc" -> textStack.element().endCell();
            case "tr" -> textStack.element().endRow();
            case "txbxContent" -> {
                String box = textStack.pop().toString();
                textStack.element().addTextBox(box);
            }
            default -> addEquationDelimiter(name, 1);
        }
    }

    /** Word stores an emoji as a hexadecimal code point. The character itself is only in the fallback. */
    private void addEmoji(String code) throws DamagedInput {
        if (!hidden && code.matches("\\p{XDigit}{1,5}")) {
            add(Character.toString(Integer.parseInt(code, 16)));
        }
    }

    private void addEquationDelimiter(String name, int side) throws DamagedInput {
        if (EQUATION_DELIMITERS.containsKey(name)) {
            textStack.element().appendChecked(EQUATION_DELIMITERS.get(name).get(side), equationScript);
        }
    }

    private void add(String text) throws DamagedInput {
        textStack.element().appendChecked(text, Paragraphs.BASELINE);
    }
}

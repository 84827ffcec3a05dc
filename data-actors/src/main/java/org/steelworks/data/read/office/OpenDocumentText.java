package org.steelworks.data.read.office;

import static org.steelworks.data.read.office.XmlEvents.attribute;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import javax.xml.stream.XMLStreamReader;
import org.steelworks.data.read.record.DamagedInput;

/** Extracts the body of an ODT file followed by its footnotes and endnotes. Comments and deleted text are omitted. */
final class OpenDocumentText implements XmlEvents {
    static final String CONTENT = "content.xml";

    private static final String MANIFEST = "META-INF/manifest.xml";
    private static final Set<String> SKIPPED_ELEMENTS =
            Set.of("annotation", "tracked-changes", "note-citation", "ruby-text", "desc", "binary-data");

    /** A stack with the body at the bottom, and the open notes and text boxes above it. */
    private final Deque<Paragraphs> textStack = new ArrayDeque<>(List.of(new Paragraphs()));

    private final Deque<Character> scriptMarkers = new ArrayDeque<>(List.of(Paragraphs.BASELINE));
    private final Map<String, Character> scriptStyles = new HashMap<>();
    private final StringBuilder notes = new StringBuilder();
    private String style = "";
    private int paragraphDepth;

    private OpenDocumentText() {}

    static String extract(ZipParts parts) throws IOException {
        if (parts.has(MANIFEST) && parts.parseXml(MANIFEST).selectFirst("*|encryption-data") != null) {
            throw new DamagedInput(OfficeText.PROTECTED);
        }
        OpenDocumentText text = new OpenDocumentText();
        parts.stream(CONTENT, text);
        return (text.textStack.element() + "\n\n" + text.notes).strip();
    }

    @Override
    public boolean start(String name, XMLStreamReader xml) throws DamagedInput {
        switch (name) {
            case "style" -> style = attribute(xml, "name");
            case "text-properties" -> {
                String position = attribute(xml, "text-position");
                if (position.matches("(su|-|[1-9]).*")) {
                    scriptStyles.put(style, position.matches("(sub|-).*") ? '_' : '^');
                }
            }
            case "p", "h" -> paragraphDepth++;
            case "span" ->
                scriptMarkers.push(scriptStyles.getOrDefault(attribute(xml, "style-name"), scriptMarkers.element()));
            case "s" -> {
                String count = attribute(xml, "c");
                add(" ".repeat(count.matches("\\d{1,2}") ? Integer.parseInt(count) : 1));
            }
            case "tab" -> add("\t");
            case "line-break" -> add("\n");
            case "table-cell" -> textStack.element().beginCell();
            case "note-body", "text-box" -> {
                textStack.push(new Paragraphs());
                scriptMarkers.push(Paragraphs.BASELINE);
            }
            default -> {}
        }
        return !SKIPPED_ELEMENTS.contains(name);
    }

    @Override
    public void characters(String text) throws DamagedInput {
        if (paragraphDepth > 0) {
            add(text.replaceAll("\\s+", " "));
        }
    }

    @Override
    public void end(String name) {
        switch (name) {
            case "p", "h" -> {
                paragraphDepth--;
                textStack.element().endParagraph();
            }
            case "span" -> scriptMarkers.pop();
            case "table-cell" -> textStack.element().endCell();
            case "table-row" -> textStack.element().endRow();
            case "table" -> textStack.element().endParagraph();
            case "note-body", "text-box" -> {
                scriptMarkers.pop();
                String inner = textStack.pop().toString();
                if (name.equals("text-box")) {
                    textStack.element().addTextBox(inner);
                } else {
                    notes.append(inner).append("\n\n");
                }
            }
            default -> {}
        }
    }

    private void add(String text) throws DamagedInput {
        textStack.element().appendChecked(text, scriptMarkers.element());
    }
}

package org.steelworks.data.read.sheet;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.xml.stream.XMLInputFactory;
import javax.xml.stream.XMLStreamConstants;
import javax.xml.stream.XMLStreamException;
import javax.xml.stream.XMLStreamReader;
import org.apache.commons.io.input.ProxyInputStream;
import org.steelworks.data.read.record.DamagedInput;

/** One XML file of a workbook as a stream of elements. Ignores namespaces and loads no entities. Not thread-safe. */
final class XmlPart implements Closeable {
    private static final String LIMITS = "http://www.oracle.com/xml/jaxp/properties/";
    /** The workbook escape sequence for characters that are illegal in XML. */
    private static final Pattern ESCAPE = Pattern.compile("_x([0-9A-Fa-f]{4})_");
    /** Excel allows 32,767 characters in a cell. Other writers allow more. */
    private static final int MAX_CELL_CHARS = 16 << 20;

    /** The parser holds a whole tag, comment or CDATA section in memory. It delivers other text in pieces. */
    private static final int MAX_EVENT_BYTES = 16 << 20;

    private final String name;
    private final InputStream in;
    private final XMLStreamReader xml;
    private int depth;
    private long eventBytes;

    /** Fails when the parser reads too much for one event. */
    private final class LimitedInput extends ProxyInputStream {
        LimitedInput(InputStream part) {
            super(part);
        }

        @Override
        protected void afterRead(int bytes) throws IOException {
            eventBytes += Math.max(0, bytes);
            if (eventBytes > MAX_EVENT_BYTES) {
                throw damaged();
            }
        }
    }

    XmlPart(String name, InputStream in) throws IOException {
        this.name = name;
        this.in = in;
        XMLInputFactory factory = XMLInputFactory.newDefaultFactory();
        factory.setProperty(XMLInputFactory.SUPPORT_DTD, false);
        factory.setProperty(XMLInputFactory.IS_SUPPORTING_EXTERNAL_ENTITIES, false);
        // With DTDs disabled, these limits would only count predefined entities such as "&amp;".
        factory.setProperty(LIMITS + "totalEntitySizeLimit", "0");
        factory.setProperty(LIMITS + "maxGeneralEntitySizeLimit", "0");
        factory.setProperty(LIMITS + "maxElementDepth", "100");
        try {
            this.xml = factory.createXMLStreamReader(new LimitedInput(in));
        } catch (XMLStreamException e) {
            in.close();
            throw damaged();
        }
    }

    /** The depth of the current element; 0 before the root. */
    int depth() {
        return depth;
    }

    /**
     * Moves to the next descendant of the open element at depth {@code parentDepth}. Returns false when that element ends.
     */
    boolean next(int parentDepth) throws DamagedInput {
        while (depth >= parentDepth) {
            int event = advance();
            if (event == XMLStreamConstants.START_ELEMENT) {
                return true;
            }
            if (event == XMLStreamConstants.END_DOCUMENT) {
                break;
            }
        }
        return false;
    }

    boolean is(String element) {
        return xml.getLocalName().equals(element);
    }

    /** An attribute of the current element; empty if it is missing. */
    String attribute(String attribute) {
        String value = xml.getAttributeValue(null, attribute);
        return value == null ? "" : value;
    }

    /** Reads the current element's text. */
    String text() throws DamagedInput {
        return unescaped(append(new StringBuilder()));
    }

    /** Reads a string with all its formatted runs, without phonetic guides. */
    String richText() throws DamagedInput {
        StringBuilder text = new StringBuilder();
        int parentDepth = depth;
        while (next(parentDepth)) {
            if (is("rPh")) {
                append(new StringBuilder());
            } else if (is("t")) {
                append(text);
            }
        }
        return unescaped(text);
    }

    private StringBuilder append(StringBuilder text) throws DamagedInput {
        int parentDepth = depth;
        while (depth >= parentDepth) {
            int event = advance();
            if (event == XMLStreamConstants.CHARACTERS || event == XMLStreamConstants.CDATA) {
                text.append(xml.getTextCharacters(), xml.getTextStart(), xml.getTextLength());
            }
            if (text.length() > MAX_CELL_CHARS) {
                throw new DamagedInput("a cell has more than " + MAX_CELL_CHARS + " characters; shorten it");
            }
        }
        return text;
    }

    private static String unescaped(StringBuilder text) {
        return ESCAPE.matcher(text)
                .replaceAll(code -> Matcher.quoteReplacement(Character.toString(Integer.parseInt(code.group(1), 16))));
    }

    private int advance() throws DamagedInput {
        eventBytes = 0;
        try {
            int event = xml.hasNext() ? xml.next() : XMLStreamConstants.END_DOCUMENT;
            depth += event == XMLStreamConstants.START_ELEMENT ? 1 : event == XMLStreamConstants.END_ELEMENT ? -1 : 0;
            return event;
        } catch (XMLStreamException | RuntimeException e) {
            // The parser also throws unchecked exceptions for some invalid input.
            throw damaged();
        }
    }

    DamagedInput damaged() {
        if (eventBytes > MAX_EVENT_BYTES) {
            return new DamagedInput("the workbook's part " + name + " has an XML tag, comment or section of more than "
                    + (MAX_EVENT_BYTES >> 20) + " MiB; save the table as CSV");
        }
        return Workbook.damaged("its part " + name + " is invalid");
    }

    @Override
    public void close() throws IOException {
        in.close();
    }
}

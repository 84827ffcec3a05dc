package org.steelworks.data.read.office;

import javax.xml.stream.XMLStreamException;
import javax.xml.stream.XMLStreamReader;
import org.steelworks.data.read.record.DamagedInput;

/** A SAX-style handler for an XML part. Elements are identified by their local names. */
interface XmlEvents extends ZipParts.XmlReader {
    /** Handles a start tag. Returns false to skip the element's content and end tag. */
    boolean start(String name, XMLStreamReader xml) throws DamagedInput;

    void characters(String text) throws DamagedInput;

    void end(String name) throws DamagedInput;

    @Override
    default void read(XMLStreamReader xml) throws XMLStreamException, DamagedInput {
        int skipDepth = 0;
        while (xml.hasNext()) {
            xml.next();
            if (xml.isStartElement()) {
                skipDepth += skipDepth > 0 || !start(xml.getLocalName(), xml) ? 1 : 0;
            } else if (xml.isEndElement() && skipDepth > 0) {
                skipDepth--;
            } else if (xml.isEndElement()) {
                end(xml.getLocalName());
            } else if (xml.isCharacters() && skipDepth == 0) {
                characters(xml.getText());
            }
        }
    }

    /** Returns the value of an attribute in any namespace, or an empty string if it is absent. */
    static String attribute(XMLStreamReader xml, String name) {
        String value = xml.getAttributeValue(null, name);
        return value == null ? "" : value;
    }
}

package org.steelworks.text.html;

import java.util.List;
import java.util.Set;

/** An HTML element. It stores no children, only the state needed to position the next text. */
final class Element {
    /** The {@link #index} of an element that is not on the stack of open elements. */
    static final int CLOSED = -1;

    private static final Set<String> WITH_ATTRIBUTES = Set.of(
            "a",
            "b",
            "big",
            "code",
            "em",
            "font",
            "i",
            "nobr",
            "s",
            "small",
            "strike",
            "strong",
            "tt",
            "u",
            "input",
            "annotation-xml");

    private final String name;
    private final Namespace namespace;
    private final List<String> attributes;
    private final int categories;

    /** The element's slot in the stack of open elements. */
    int index = CLOSED;

    /** An ID shared by consecutive SVG and MathML elements on the stack, with no HTML element between them. */
    int foreignRun;

    /** Whether it is in the list of active formatting elements. */
    boolean formatting;

    /** The element's next text is inserted directly before this piece. Null outside the body. */
    TextPiece insertionPoint;

    /** The last child if it is a text node, and otherwise null. */
    TextPiece lastText;

    /** For a table, the empty piece that stands for its start; null outside the body. */
    TextPiece start;

    /** For a table, the text node right before it, null if there is none. */
    TextPiece textBefore;

    Element(String name, Namespace namespace, List<String> attributes) {
        this(name, namespace, attributes, Categories.of(name, namespace));
    }

    private Element(String name, Namespace namespace, List<String> attributes, int categories) {
        this.name = name;
        this.namespace = namespace;
        this.attributes = attributes;
        this.categories = categories;
    }

    /** Whether the tree needs the attributes of elements of that name. */
    static boolean keepsAttributes(String name) {
        return WITH_ATTRIBUTES.contains(name);
    }

    /** Returns a new HTML element with the same name and attributes. It is not open and has no text. */
    Element copy() {
        return new Element(name, Namespace.HTML, attributes, categories);
    }

    String name() {
        return name;
    }

    List<String> attributes() {
        return attributes;
    }

    boolean isHtml() {
        return namespace == Namespace.HTML;
    }

    Namespace namespace() {
        return namespace;
    }

    /** Whether it is an HTML element of that name. */
    boolean is(String other) {
        return isHtml() && name.equals(other);
    }

    boolean isOneOf(Set<String> names) {
        return isHtml() && names.contains(name);
    }

    boolean isIn(int category) {
        return (categories & category) != 0;
    }

    /** Whether this is a MathML text integration point, in which text and most tags are parsed as HTML. */
    boolean isTextIntegrationPoint() {
        return namespace == Namespace.MATHML && Categories.MATHML_TEXT.contains(name);
    }

    /** Whether this is an HTML integration point: an SVG or MathML element whose content is parsed as HTML. */
    boolean isHtmlIntegrationPoint() {
        if (namespace == Namespace.SVG) {
            return Categories.SVG_HTML.contains(name);
        }
        if (namespace != Namespace.MATHML || !name.equals("annotation-xml")) {
            return false;
        }
        for (int i = 0; i < attributes.size(); i += 2) {
            String value = attributes.get(i + 1);
            if (attributes.get(i).equals("encoding")
                    && (value.equalsIgnoreCase("text/html") || value.equalsIgnoreCase("application/xhtml+xml"))) {
                return true;
            }
        }
        return false;
    }

    enum Namespace {
        HTML,
        MATHML,
        SVG
    }
}

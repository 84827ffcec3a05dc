package org.steelworks.text.html;

/**
 * HTML5's adoption agency algorithm, which handles the end tag of a misnested formatting element. Moving elements never
 * reorders the text, so only the stack of open elements and the list of formatting elements are updated.
 */
record AdoptionAgency(OpenElements open, FormattingElements formatting) {
    private static final int OUTER_ROUNDS = 8;
    private static final int INNER_ROUNDS = 3;

    /** Closes the formatting element of that name. */
    void close(String name) {
        if (open.current() != null && open.current().is(name) && !open.current().formatting) {
            open.pop();
            return;
        }
        int round = 0;
        while (round < OUTER_ROUNDS && closeOnce(name)) {
            round++;
        }
    }

    /** Runs one iteration of the outer loop, and returns whether to continue. */
    private boolean closeOnce(String name) {
        Element formattingElement = formatting.last(name);
        if (formattingElement == null) {
            return false;
        }
        if (formattingElement.index == Element.CLOSED) {
            formatting.remove(formattingElement);
            return false;
        }
        if (!open.isInScope(formattingElement, Categories.SCOPE)) {
            return false;
        }
        Element furthestBlock = open.firstAbove(formattingElement, Categories.SPECIAL);
        if (furthestBlock == null) {
            open.popThrough(formattingElement);
            formatting.remove(formattingElement);
            return false;
        }
        int bookmark = copyBetween(formattingElement, furthestBlock);
        int index = formatting.indexOf(formattingElement);
        if (index < 0) {
            return false;
        }
        Element reopened = formattingElement.copy();
        reopened.insertionPoint = furthestBlock.insertionPoint;
        reopened.lastText = furthestBlock.lastText;
        furthestBlock.lastText = null;
        formatting.removeAt(index);
        formatting.insert(index < bookmark ? bookmark - 1 : bookmark, reopened);
        open.move(formattingElement, reopened, furthestBlock);
        return true;
    }

    /**
     * Clones the formatting elements between {@code formattingElement} and {@code furthestBlock}, and drops the other elements there.
     * Returns the bookmark at which to insert the clone of {@code formattingElement}.
     */
    private int copyBetween(Element formattingElement, Element furthestBlock) {
        int bookmark = formatting.indexOf(formattingElement) + 1;
        Element last = furthestBlock;
        int round = 0;
        for (Element node = open.below(furthestBlock); node != formattingElement; ) {
            Element below = open.below(node);
            int index = formatting.indexOf(node);
            round++;
            if (index < 0) {
                open.remove(node);
            } else if (round > INNER_ROUNDS) {
                // The Modest engine of selectolax leaves this element open, although HTML5 closes it.
                formatting.removeAt(index);
                bookmark -= index < bookmark ? 1 : 0;
            } else {
                Element copy = node.copy();
                copy.insertionPoint = node.insertionPoint;
                formatting.replace(index, copy);
                open.replace(node, copy);
                bookmark = last == furthestBlock ? index + 1 : bookmark;
                last = copy;
            }
            node = below;
        }
        return bookmark;
    }
}

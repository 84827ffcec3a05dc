package org.steelworks.text.html;

/**
 * HTML5's adoption agency algorithm, which handles the end tag of a misnested formatting element. Moving elements never
 * reorders the text, so only the stack of open elements and the list of formatting elements are updated.
 */
record Adoption(OpenElements open, FormattingElements formatting) {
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
        Element closed = formatting.last(name);
        if (closed == null) {
            return false;
        }
        if (closed.index == Element.CLOSED) {
            formatting.remove(closed);
            return false;
        }
        if (!open.isWithin(closed, Categories.SCOPE)) {
            return false;
        }
        Element block = open.firstAbove(closed, Categories.SPECIAL);
        if (block == null) {
            open.popThrough(closed);
            formatting.remove(closed);
            return false;
        }
        int bookmark = copyBetween(closed, block);
        int index = formatting.indexOf(closed);
        if (index < 0) {
            return false;
        }
        Element reopened = closed.copy();
        reopened.insertionPoint = block.insertionPoint;
        reopened.lastText = block.lastText;
        block.lastText = null;
        formatting.removeAt(index);
        formatting.insert(index < bookmark ? bookmark - 1 : bookmark, reopened);
        open.move(closed, reopened, block);
        return true;
    }

    /**
     * Clones the formatting elements between {@code closed} and {@code block}, and drops the other elements there.
     * Returns the bookmark at which to insert the clone of {@code closed}.
     */
    private int copyBetween(Element closed, Element block) {
        int bookmark = formatting.indexOf(closed) + 1;
        Element last = block;
        int round = 0;
        for (Element node = open.below(block); node != closed; ) {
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
                bookmark = last == block ? index + 1 : bookmark;
                last = copy;
            }
            node = below;
        }
        return bookmark;
    }
}

package org.steelworks.text.html;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/**
 * HTML5's list of active formatting elements, split into sections at its markers. Only the last section is ever
 * searched.
 *
 * <p>A section holds at most {@link #LIMIT} elements, and then drops the oldest. Each paragraph reopens all unclosed
 * formatting elements, so an unlimited list would take quadratic time. Dropping an element can only affect the position
 * of whitespace between table rows.
 */
final class FormattingElements {
    static final int LIMIT = 32;

    private static final int MAX_EQUAL_ELEMENTS = 3;

    private final Deque<List<Element>> sections = new ArrayDeque<>();

    FormattingElements() {
        sections.push(new ArrayList<>());
    }

    void pushMarker() {
        sections.push(new ArrayList<>());
    }

    /** Removes the last marker and all elements after it. */
    void clearToMark() {
        sections.pop().forEach(element -> element.formatting = false);
        if (sections.isEmpty()) {
            pushMarker();
        }
    }

    /** A view of the elements after the last marker, oldest first. */
    List<Element> currentSection() {
        return sections.peek();
    }

    /** The newest element with this name after the last marker, or null. */
    Element last(String name) {
        List<Element> currentSection = currentSection();
        for (int i = currentSection.size() - 1; i >= 0; i--) {
            if (currentSection.get(i).name().equals(name)) {
                return currentSection.get(i);
            }
        }
        return null;
    }

    /** Adds an element. If there are already three equal ones, the oldest of them is removed. */
    void add(Element element) {
        List<Element> currentSection = currentSection();
        int equal = 0;
        int oldest = -1;
        for (int i = currentSection.size() - 1; i >= 0; i--) {
            if (hasSameNameAndAttributes(currentSection.get(i), element)) {
                equal++;
                oldest = i;
            }
        }
        if (equal >= MAX_EQUAL_ELEMENTS) {
            removeAt(oldest);
        } else if (currentSection.size() == LIMIT) {
            removeAt(0);
        }
        element.formatting = true;
        currentSection.add(element);
    }

    private static boolean hasSameNameAndAttributes(Element left, Element right) {
        if (!left.name().equals(right.name())
                || left.attributes().size() != right.attributes().size()) {
            return false;
        }
        for (int i = 0; i < left.attributes().size(); i += 2) {
            if (!left.attributes().get(i).equals(right.attributes().get(i))
                    || !left.attributes()
                            .get(i + 1)
                            .equalsIgnoreCase(right.attributes().get(i + 1))) {
                return false;
            }
        }
        return true;
    }

    /** The element's index after the last marker, or -1. */
    int indexOf(Element element) {
        return element.formatting ? currentSection().lastIndexOf(element) : -1;
    }

    void remove(Element element) {
        int index = indexOf(element);
        if (index >= 0) {
            removeAt(index);
        }
    }

    void removeAt(int index) {
        currentSection().remove(index).formatting = false;
    }

    void insert(int index, Element element) {
        element.formatting = true;
        currentSection().add(index, element);
    }

    void replace(int index, Element replacement) {
        currentSection().get(index).formatting = false;
        replacement.formatting = true;
        currentSection().set(index, replacement);
    }
}

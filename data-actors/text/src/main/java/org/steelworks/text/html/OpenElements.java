package org.steelworks.text.html;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * HTML5's stack of open elements. It is indexed by name and category, so lookups do not slow down with depth. An
 * element removed from the middle leaves a null slot, and stays in the name index until it reaches the end of its list.
 */
final class OpenElements {
    private static final List<Element> NONE = List.of();

    private Element[] stack = new Element[32];
    private int size;
    private int foreignRunCount;

    private final Map<String, List<Element>> htmlByName = new HashMap<>();
    private final Map<String, List<Element>> foreignByName = new HashMap<>();
    private final List<List<Element>> categories = new ArrayList<>();

    OpenElements() {
        for (int i = 0; i < Categories.COUNT; i++) {
            categories.add(new ArrayList<>());
        }
    }

    Element root() {
        return stack[0];
    }

    /** The element on top; null when nothing is open. */
    Element current() {
        return size == 0 ? null : stack[size - 1];
    }

    /** The second element from the bottom, null if there is none. */
    Element second() {
        for (int i = 1; i < size; i++) {
            if (stack[i] != null) {
                return stack[i];
            }
        }
        return null;
    }

    /** The element right under the one on top, null if there is none. */
    Element belowCurrent() {
        int i = size - 2;
        while (i >= 0 && stack[i] == null) {
            i--;
        }
        return i < 0 ? null : stack[i];
    }

    void push(Element element) {
        if (size == stack.length) {
            stack = Arrays.copyOf(stack, 2 * size);
        }
        if (!element.isHtml()) {
            Element current = current();
            element.foreignRun = current == null || current.isHtml() ? ++foreignRunCount : current.foreignRun;
        }
        element.index = size;
        stack[size++] = element;
        byName(element).computeIfAbsent(element.name(), n -> new ArrayList<>()).add(element);
        for (int i = 0; i < Categories.COUNT; i++) {
            if (element.isIn(1 << i)) {
                categories.get(i).add(element);
            }
        }
    }

    /** Pops the top element, unless it is the root. */
    void pop() {
        if (size > 1) {
            remove(current());
        }
    }

    void remove(Element element) {
        if (element.index == Element.CLOSED) {
            return;
        }
        stack[element.index] = null;
        element.index = Element.CLOSED;
        dropClosed(byName(element).get(element.name()));
        for (int i = 0; i < Categories.COUNT; i++) {
            if (element.isIn(1 << i)) {
                removeLast(categories.get(i), element);
            }
        }
        while (size > 0 && stack[size - 1] == null) {
            size--;
        }
    }

    private static void removeLast(List<Element> list, Element element) {
        int i = list.size() - 1;
        while (list.get(i) != element) {
            i--;
        }
        list.remove(i);
    }

    private Map<String, List<Element>> byName(Element element) {
        return element.isHtml() ? htmlByName : foreignByName;
    }

    /** Pops elements up to and including this one, but never the root. */
    void popThrough(Element element) {
        while (size > 1 && element.index != Element.CLOSED) {
            pop();
        }
    }

    /**
     * Pops up to and including the topmost HTML element with this name. If there is none, pops everything except the
     * root.
     */
    void popThrough(String name) {
        Element last = last(name);
        popThrough(last == null ? root() : last);
    }

    /** Pops until the top is an HTML element with one of these names, or the root. */
    void popTo(Set<String> names) {
        while (size > 1 && !current().isOneOf(names)) {
            pop();
        }
    }

    /** The topmost HTML element of that name, null if there is none. */
    Element last(String name) {
        return last(htmlByName.getOrDefault(name, NONE));
    }

    /** The topmost HTML element of these names, null if there is none. */
    Element last(Set<String> names) {
        Element topmost = null;
        for (String name : names) {
            Element last = last(name);
            if (last != null && (topmost == null || last.index > topmost.index)) {
                topmost = last;
            }
        }
        return topmost;
    }

    /**
     * Returns the topmost SVG or MathML element with this name, or null if there is none above the topmost HTML
     * element.
     */
    Element lastForeign(String name) {
        Element last = last(foreignByName.getOrDefault(name, NONE));
        Element current = current();
        return last != null && !current.isHtml() && last.foreignRun == current.foreignRun ? last : null;
    }

    /** Returns the topmost element in the category, or null. */
    Element last(int category) {
        return last(categories.get(Integer.numberOfTrailingZeros(category)));
    }

    private static void dropClosed(List<Element> elements) {
        while (!elements.isEmpty() && elements.get(elements.size() - 1).index == Element.CLOSED) {
            elements.remove(elements.size() - 1);
        }
    }

    private static Element last(List<Element> elements) {
        dropClosed(elements);
        return elements.isEmpty() ? null : elements.get(elements.size() - 1);
    }

    /**
     * Returns the topmost element with this name if it is in scope, otherwise null. Elements in {@code category}
     * delimit the scope.
     */
    Element inScope(String name, int category) {
        Element last = last(name);
        return last != null && isInScope(last, category) ? last : null;
    }

    /** Whether the element is open and in scope, meaning that no element in the category is above it. */
    boolean isInScope(Element element, int category) {
        Element barrier = last(category);
        return element.index != Element.CLOSED && (barrier == null || element.index >= barrier.index);
    }

    /** Returns the nearest element in the category above {@code element}, or null. */
    Element firstAbove(Element element, int category) {
        List<Element> group = categories.get(Integer.numberOfTrailingZeros(category));
        int low = 0;
        int high = group.size();
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (group.get(middle).index > element.index) {
                high = middle;
            } else {
                low = middle + 1;
            }
        }
        return low == group.size() ? null : group.get(low);
    }

    /** The element right under this one. */
    Element below(Element element) {
        return at(element.index - 1);
    }

    /** Returns the element at an index, or the nearest one below it if that slot is empty. */
    Element at(int index) {
        int i = index;
        while (stack[i] == null) {
            i--;
        }
        return stack[i];
    }

    /** Puts a new formatting element into the slot of an open one of the same name. */
    void replace(Element element, Element replacement) {
        replacement.index = element.index;
        stack[replacement.index] = replacement;
        element.index = Element.CLOSED;
        insert(htmlByName.get(replacement.name()), replacement);
    }

    /**
     * Removes the formatting element {@code removed}, and inserts {@code inserted} directly above {@code anchor}, which must be
     * above {@code removed}.
     */
    void move(Element removed, Element inserted, Element anchor) {
        int top = anchor.index;
        int bottom = removed.index;
        remove(removed);
        List<Element> between = new ArrayList<>();
        for (int i = bottom + 1; i <= top; i++) {
            if (stack[i] != null) {
                between.add(stack[i]);
                stack[i] = null;
            }
        }
        for (int i = 0; i < between.size(); i++) {
            int slot = top - between.size() + i;
            stack[slot] = between.get(i);
            between.get(i).index = slot;
        }
        stack[top] = inserted;
        inserted.index = top;
        size = Math.max(size, top + 1);
        insert(htmlByName.get(inserted.name()), inserted);
    }

    private static void insert(List<Element> list, Element element) {
        int i = list.size();
        while (i > 0 && (list.get(i - 1).index == Element.CLOSED || list.get(i - 1).index > element.index)) {
            i--;
        }
        list.add(i, element);
    }
}

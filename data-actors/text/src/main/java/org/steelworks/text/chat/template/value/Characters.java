package org.steelworks.text.chat.template.value;

import java.util.AbstractList;

/** A lazy list of a string's code points. Some templates iterate over every character of each message. */
final class Characters extends AbstractList<Object> {
    private final MarkedText text;
    /** The start offset of each code point, followed by the end offset. Null if there are no surrogate pairs. */
    private final int[] places;

    Characters(MarkedText text) {
        this.text = text;
        int size = text.size();
        places = size == text.length() ? null : new int[size + 1];
        for (int i = 0, at = 0; places != null && i < size; i++) {
            at = text.toString().offsetByCodePoints(at, 1);
            places[i + 1] = at;
        }
    }

    @Override
    public Object get(int index) {
        return places == null ? text.cut(index, index + 1) : text.cut(places[index], places[index + 1]);
    }

    @Override
    public int size() {
        return places == null ? text.length() : places.length - 1;
    }
}

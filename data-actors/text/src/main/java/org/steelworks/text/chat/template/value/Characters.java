package org.steelworks.text.chat.template.value;

import java.util.AbstractList;

/** The characters of a text, each made when it is asked for: some templates go through every message so. */
final class Characters extends AbstractList<Object> {
    private final MarkedText text;
    /** Where each begins and the last one ends; null where that is its number. */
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

package org.steelworks.text.chat.template.value;

import java.util.AbstractList;

/** A lazy list of a string's code points. Some templates iterate over every character of each message. */
final class Characters extends AbstractList<Object> {
    private final MarkedText text;
    /** The start offset of each code point, followed by the end offset. Null if there are no surrogate pairs. */
    private final int[] offsets;

    Characters(MarkedText text) {
        this.text = text;
        int size = text.codePointCount();
        offsets = size == text.length() ? null : new int[size + 1];
        for (int i = 0, at = 0; offsets != null && i < size; i++) {
            at = text.toString().offsetByCodePoints(at, 1);
            offsets[i + 1] = at;
        }
    }

    @Override
    public Object get(int index) {
        return offsets == null ? text.substring(index, index + 1) : text.substring(offsets[index], offsets[index + 1]);
    }

    @Override
    public int size() {
        return offsets == null ? text.length() : offsets.length - 1;
    }
}

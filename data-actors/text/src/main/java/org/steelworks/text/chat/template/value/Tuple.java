package org.steelworks.text.chat.template.value;

import java.util.AbstractList;
import java.util.Arrays;
import java.util.List;

/** A Python tuple. */
public final class Tuple extends AbstractList<Object> {
    private final List<?> values;

    public Tuple(List<?> values) {
        this.values = values;
    }

    public static Tuple of(Object first, Object second) {
        return new Tuple(Arrays.asList(first, second));
    }

    @Override
    public Object get(int index) {
        return values.get(index);
    }

    @Override
    public int size() {
        return values.size();
    }
}

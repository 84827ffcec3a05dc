package org.steelworks.core.spec;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** An enum whose constants are written in lower case in recipes and files. Renaming a constant changes its key. */
public interface Keyed {
    String name();

    default String key() {
        return name().toLowerCase(Locale.ROOT);
    }

    static <E extends Enum<E> & Keyed> Optional<E> find(Class<E> type, String key) {
        return Arrays.stream(type.getEnumConstants())
                .filter(constant -> constant.key().equals(key))
                .findFirst();
    }

    static List<String> keys(Class<? extends Keyed> type) {
        return Arrays.stream(type.getEnumConstants()).map(Keyed::key).toList();
    }
}

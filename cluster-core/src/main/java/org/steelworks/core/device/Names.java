package org.steelworks.core.device;

import java.util.List;
import java.util.stream.Collectors;

/** Lists workers in a message. */
public final class Names {
    private static final int MAX_NAMES = 8;

    private Names() {}

    public static String of(List<?> workers) {
        return workers.stream()
                .limit(MAX_NAMES)
                .map(Object::toString)
                .collect(Collectors.joining(", ", "", workers.size() > MAX_NAMES ? ", …" : ""));
    }
}

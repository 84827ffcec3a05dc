package org.steelworks.core.digest;

import com.fasterxml.jackson.core.JsonProcessingException;

/** Where in a text a JSON parser stopped, for messages. */
public final class JsonPlace {
    private JsonPlace() {}

    /** Such as {@code , line 3, column 5}; empty where the parser does not say, as with values that nest too deep. */
    public static String of(JsonProcessingException e) {
        return e.getLocation() == null
                ? ""
                : ", line " + e.getLocation().getLineNr() + ", column "
                        + e.getLocation().getColumnNr();
    }
}

package org.steelworks.core.digest;

import com.fasterxml.jackson.core.JsonProcessingException;

/** Formats the position of a JSON parse error. */
public final class JsonErrorPosition {
    private JsonErrorPosition() {}

    /**
     * Returns text such as {@code , line 3, column 5}. It is empty if the parser reports no position, as for excessive
     * nesting.
     */
    public static String of(JsonProcessingException e) {
        return e.getLocation() == null
                ? ""
                : ", line " + e.getLocation().getLineNr() + ", column "
                        + e.getLocation().getColumnNr();
    }
}

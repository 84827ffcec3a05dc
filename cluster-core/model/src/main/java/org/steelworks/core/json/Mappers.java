package org.steelworks.core.json;

import com.fasterxml.jackson.databind.ObjectMapper;

/** The shared JSON mapper. A format has its own mapper only if it needs other parser limits or features. */
public final class Mappers {
    /** Uses Jackson's defaults. Stored files depend on them, so never reconfigure it. */
    public static final ObjectMapper JSON = new ObjectMapper();

    private Mappers() {}
}

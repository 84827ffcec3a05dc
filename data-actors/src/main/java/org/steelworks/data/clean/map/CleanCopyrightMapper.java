package org.steelworks.data.clean.map;

import org.steelworks.data.clean.Mapper;
import org.steelworks.text.CopyrightHeader;

/** Removes copyright headers from source code. In a text without a C comment, removes leading {@code #} lines. */
public final class CleanCopyrightMapper implements Mapper {
    public static final String NAME = "clean_copyright_mapper";

    @Override
    public String name() {
        return NAME;
    }

    @Override
    public String map(String text) {
        return CopyrightHeader.remove(text);
    }
}

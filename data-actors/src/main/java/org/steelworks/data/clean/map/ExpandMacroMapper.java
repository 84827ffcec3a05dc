package org.steelworks.data.clean.map;

import org.steelworks.data.clean.Mapper;
import org.steelworks.text.MacroExpansion;

/** Expands LaTeX macros that take no arguments. */
public final class ExpandMacroMapper implements Mapper {
    public static final String NAME = "expand_macro_mapper";

    @Override
    public String name() {
        return NAME;
    }

    @Override
    public String map(String text) {
        return MacroExpansion.expand(text);
    }
}

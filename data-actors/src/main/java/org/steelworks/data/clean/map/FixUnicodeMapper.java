package org.steelworks.data.clean.map;

import org.steelworks.data.clean.Mapper;
import org.steelworks.text.UnicodeRepair;

/** Repairs wrongly decoded text, odd widths, quotes and controls, and normalizes. When careful, punctuation stays as it is. */
public final class FixUnicodeMapper implements Mapper {
    public static final String NAME = "fix_unicode_mapper";

    private final UnicodeRepair repair;

    /** @param careful whether wide punctuation and curly quotes stay */
    public FixUnicodeMapper(UnicodeRepair.Form normalization, boolean careful) {
        repair = new UnicodeRepair(normalization, careful);
    }

    @Override
    public String name() {
        return NAME;
    }

    @Override
    public String map(String text) {
        return repair.repair(text);
    }
}

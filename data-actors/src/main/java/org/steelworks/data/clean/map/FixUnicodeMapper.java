package org.steelworks.data.clean.map;

import org.steelworks.data.clean.Mapper;
import org.steelworks.text.UnicodeRepair;

/** Repairs mojibake, character widths, quotes and control characters, and applies Unicode normalization. */
public final class FixUnicodeMapper implements Mapper {
    public static final String NAME = "fix_unicode_mapper";

    private final UnicodeRepair repair;

    /** @param careful whether to keep full-width punctuation and curly quotes */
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

package org.steelworks.data.clean.map;

import org.steelworks.data.clean.Mapper;
import org.steelworks.text.ChineseConversion;

/**
 * Converts traditional to simplified Chinese ({@code t2s}). As in Data-Juicer, the text is truncated at the first NUL.
 */
public final class ChineseConvertMapper implements Mapper {
    public static final String NAME = "chinese_convert_mapper";

    private final ChineseConversion conversion;

    public ChineseConvertMapper(ChineseConversion conversion) {
        this.conversion = conversion;
    }

    @Override
    public String name() {
        return NAME;
    }

    @Override
    public String map(String text) {
        return conversion.convert(text);
    }
}

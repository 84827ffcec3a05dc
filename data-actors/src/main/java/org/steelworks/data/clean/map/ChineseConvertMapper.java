package org.steelworks.data.clean.map;

import org.steelworks.data.clean.Mapper;
import org.steelworks.text.ChineseConversion;
import org.steelworks.text.ChinesePassages;

/**
 * Converts traditional to simplified Chinese ({@code t2s}). As in Data-Juicer, the text is truncated at the first NUL.
 * Careful mode converts only the passages in the Chinese language ({@link ChinesePassages}), and truncates nothing.
 */
public final class ChineseConvertMapper implements Mapper {
    public static final String NAME = "chinese_convert_mapper";

    private final ChineseConversion conversion;
    private final boolean careful;

    public ChineseConvertMapper(ChineseConversion conversion, boolean careful) {
        this.careful = careful;
        this.conversion = conversion;
    }

    @Override
    public String name() {
        return NAME;
    }

    @Override
    public String map(String text) {
        return careful ? ChinesePassages.convert(text, conversion) : conversion.convert(text);
    }
}

package org.steelworks.data.shard.foreign;

import java.util.Locale;
import java.util.regex.Pattern;
import org.steelworks.data.read.record.MalformedRecord;

/** A list that a table stores as text: as JSON, as NumPy prints it, or as numbers between spaces. */
final class IntegerCell {
    private static final Pattern JSON_LIST = Pattern.compile("\\[[-0-9,\\s\\[\\]]*,[-0-9\\s\\]]*\\]");
    private static final Pattern SPACED = Pattern.compile("[-0-9.\\s\\[\\]]+");
    /** A text that is a footnote mark, such as [1], is no list. */
    private static final Pattern TWO_NUMBERS = Pattern.compile("[\\s\\[]*-?[0-9]+(\\.0?)?\\s+-?[0-9]");

    private static final Pattern SEPARATORS = Pattern.compile("[\\s\\[\\]]+");
    private static final Pattern BARE_POINT = Pattern.compile("\\.(?![0-9])");

    private IntegerCell() {}

    static boolean isJsonList(String text) {
        return JSON_LIST.matcher(text).matches();
    }

    static boolean isSpacedList(String text) {
        return TWO_NUMBERS.matcher(text).lookingAt() && SPACED.matcher(text).matches();
    }

    /** Returns the list as JSON. Any other text stays invalid, and a blank one stays blank. */
    static String toJson(String text, String column) throws MalformedRecord {
        if (text.contains("...")) {
            throw new MalformedRecord(column + " has \"...\" in place of most values, as NumPy prints a list of more"
                    + " than 1,000; Parquet and JSON keep all values");
        }
        String list = text.strip().toLowerCase(Locale.ROOT);
        if (list.isEmpty() || list.contains(",") || list.startsWith("[") != list.endsWith("]")) {
            return list;
        }
        String values = SEPARATORS.matcher(list).replaceAll(" ").strip().replace(' ', ',');
        return "[" + BARE_POINT.matcher(values).replaceAll(".0") + "]";
    }
}

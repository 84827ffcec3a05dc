package org.steelworks.data.read;

import java.nio.charset.StandardCharsets;
import java.util.List;
import org.steelworks.data.read.format.OrdinaryReader;
import org.steelworks.text.chat.PlainKeys;

/** Which row of a text table has the names of its columns. */
final class CsvHeader {
    private static final String MARK = "\uFEFF";

    private CsvHeader() {}

    /** Whether one of the cells names a column that texts are in. */
    static boolean isKnown(List<String> cells) {
        return names(cells).stream().map(PlainKeys::plain).anyMatch(OrdinaryReader::isKnown);
    }

    /** The first row with such a name, else the first with the most cells that are filled; -1 where there is no row. */
    static int place(List<List<String>> rows) {
        int best = -1;
        long most = 0;
        for (int i = 0; i < rows.size(); i++) {
            if (isKnown(rows.get(i))) {
                return i;
            }
            long filled = rows.get(i).stream().filter(cell -> !cell.isBlank()).count();
            if (filled > most) {
                best = i;
                most = filled;
            }
        }
        return best;
    }

    /** The names as text; cells come with a character for each byte. */
    static List<String> names(List<String> cells) {
        return cells.stream()
                .map(cell -> new String(cell.getBytes(StandardCharsets.ISO_8859_1), StandardCharsets.UTF_8))
                .map(name -> name.replace(MARK, "").strip())
                .toList();
    }
}

package org.steelworks.data.clean.recipe;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import org.steelworks.text.ChineseConversion;

/**
 * Loads the conversion tables and bundled recipes from the class path. A missing or malformed resource indicates a
 * broken build, and the exception names it.
 */
public final class TextTables {
    private static final String PHRASES = "/opencc/TSPhrases.txt";
    private static final String CHARACTERS = "/opencc/TSCharacters.txt";

    private TextTables() {}

    /** OpenCC's traditional to simplified conversion. */
    public static ChineseConversion traditionalToSimplified() {
        return new ChineseConversion(readDictionary(PHRASES), readDictionary(CHARACTERS));
    }

    /**
     * Parses an OpenCC dictionary. Each line holds a key, a tab and space-separated values. Like OpenCC, this uses only
     * the first value.
     */
    private static Map<String, String> readDictionary(String resource) {
        Map<String, String> table = new HashMap<>();
        String[] lines = readResource(resource).split("\n");
        for (int i = 0; i < lines.length; i++) {
            int tab = lines[i].indexOf('\t');
            if (tab < 1 || tab + 1 == lines[i].length()) {
                throw new IllegalStateException(
                        resource + " line " + (i + 1) + " is not a key, a tab and values: \"" + lines[i] + "\"");
            }
            String values = lines[i].substring(tab + 1);
            int space = values.indexOf(' ');
            table.put(lines[i].substring(0, tab), space < 0 ? values : values.substring(0, space));
        }
        return table;
    }

    /** The whole resource as UTF-8 text. */
    static String readResource(String resource) {
        try (InputStream in = TextTables.class.getResourceAsStream(resource)) {
            if (in == null) {
                throw new IllegalStateException("resource " + resource + " is not on the class path: build again");
            }
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException("resource " + resource + " cannot be read", e);
        }
    }
}

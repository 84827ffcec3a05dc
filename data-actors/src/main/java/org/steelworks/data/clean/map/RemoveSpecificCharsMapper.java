package org.steelworks.data.clean.map;

import java.util.List;
import org.steelworks.data.clean.Mapper;
import org.steelworks.text.CodePointSet;

/**
 * Deletes the given characters. Data-Juicer joins them with {@code |} inside a regex character class, so listing two or
 * more also deletes the pipe.
 */
public final class RemoveSpecificCharsMapper implements Mapper {
    public static final String NAME = "remove_specific_chars_mapper";

    /** Characters that Data-Juicer's regex would interpret as syntax. */
    private static final String REGEX_METACHARACTERS = "\\]^";

    private final CodePointSet charsToRemove;

    /**
     * @param characters strings of characters to delete, possibly none
     * @param keepPipe whether to keep the pipe, unlike Data-Juicer
     * @throws IllegalArgumentException if a string has special meaning in a regex character class
     */
    public RemoveSpecificCharsMapper(List<String> characters, boolean keepPipe) {
        for (String part : characters) {
            boolean range = part.indexOf('-') >= 0 && part.codePointCount(0, part.length()) > 1;
            if (range || part.chars().anyMatch(c -> REGEX_METACHARACTERS.indexOf(c) >= 0)) {
                throw new IllegalArgumentException("chars_to_remove has \"" + part
                        + "\", which Data-Juicer does not take literally; write single characters without "
                        + String.join(" ", REGEX_METACHARACTERS.split("")) + " and ranges");
            }
        }
        charsToRemove =
                CodePointSet.ofCharacters(String.join(characters.size() > 1 && !keepPipe ? "|" : "", characters));
    }

    @Override
    public String name() {
        return NAME;
    }

    @Override
    public String map(String text) {
        return charsToRemove.deleteFrom(text);
    }
}

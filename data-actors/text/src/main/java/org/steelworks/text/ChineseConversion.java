package org.steelworks.text;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Implements OpenCC's conversion with a phrase and a character dictionary in one pass. At each position it uses the
 * longest matching phrase, then the character's entry, and otherwise keeps the character. Like OpenCC, it truncates the
 * text at the first NUL. Immutable.
 */
public final class ChineseConversion {
    /**
     * A sentinel in {@link #singleCharMap} that redirects the lookup to {@link #entries}. It is used if a phrase may start
     * with the character, or if the character or its replacement is outside the BMP. NUL is free for this, because the
     * text is truncated there.
     */
    private static final char USE_ENTRIES = 0;

    private final char[] singleCharMap = new char[0x10000];
    /** The entries that are not in {@link #singleCharMap}, indexed by their first UTF-16 unit and sorted longest first. */
    private final Entry[][] entries = new Entry[0x10000][];

    /** A source string and its replacement, as UTF-16 units. */
    private record Entry(char[] from, char[] to) {
        Entry(String from, String to) {
            this(from.toCharArray(), to.toCharArray());
        }
    }

    /**
     * @param phrases maps phrases to their replacements
     * @param characters maps single code points to their replacements
     */
    public ChineseConversion(Map<String, String> phrases, Map<String, String> characters) {
        for (int c = 0; c < singleCharMap.length; c++) {
            singleCharMap[c] = Character.isHighSurrogate((char) c) ? USE_ENTRIES : (char) c;
        }
        Map<Character, List<Entry>> byFirst = new HashMap<>();
        phrases.forEach((from, to) -> {
            if (from.isEmpty()) {
                throw new IllegalArgumentException("an empty phrase cannot be converted (its value is \"" + to + "\")");
            }
            byFirst.computeIfAbsent(from.charAt(0), c -> new ArrayList<>()).add(new Entry(from, to));
        });
        characters.forEach((from, to) -> addCharacter(from, to, byFirst));
        byFirst.forEach((first, list) -> {
            list.sort(Comparator.comparingInt((Entry entry) -> entry.from().length)
                    .reversed());
            entries[first] = list.toArray(Entry[]::new);
            singleCharMap[first] = USE_ENTRIES;
        });
    }

    private void addCharacter(String from, String to, Map<Character, List<Entry>> byFirst) {
        if (from.codePointCount(0, from.length()) != 1) {
            throw new IllegalArgumentException("character table entry \"" + from + "\" is not one character");
        }
        char first = from.charAt(0);
        if (from.length() == 1 && to.length() == 1 && !byFirst.containsKey(first)) {
            singleCharMap[first] = to.charAt(0);
        } else {
            byFirst.computeIfAbsent(first, c -> new ArrayList<>()).add(new Entry(from, to));
        }
    }

    /** Returns the converted text, or the same instance if nothing changes. */
    public String convert(String text) {
        char[] chars = text.toCharArray();
        int length = 0;
        while (length < chars.length && chars[length] != 0) {
            length++;
        }
        int unchangedPrefix = 0;
        while (unchangedPrefix < length && singleCharMap[chars[unchangedPrefix]] == chars[unchangedPrefix]) {
            unchangedPrefix++;
        }
        if (unchangedPrefix == length) {
            return length == chars.length ? text : text.substring(0, length);
        }
        CharBuilder out = new CharBuilder(length + 16);
        out.append(chars, 0, unchangedPrefix);
        int position = unchangedPrefix;
        while (position < length) {
            char c = chars[position];
            char to = singleCharMap[c];
            if (to != USE_ENTRIES) {
                out.append(to);
                position++;
                continue;
            }
            Entry entry = entryAt(chars, position, length);
            if (entry != null) {
                out.append(entry.to(), 0, entry.to().length);
                position += entry.from().length;
            } else {
                out.append(c);
                position++;
                if (Character.isHighSurrogate(c)
                        && position < chars.length
                        && Character.isLowSurrogate(chars[position])) {
                    out.append(chars[position]);
                    position++;
                }
            }
        }
        String converted = out.toString();
        return converted.equals(text) ? text : converted;
    }

    private Entry entryAt(char[] chars, int position, int length) {
        Entry[] candidates = entries[chars[position]];
        if (candidates != null) {
            for (Entry entry : candidates) {
                if (startsWith(chars, position, length, entry.from())) {
                    return entry;
                }
            }
        }
        return null;
    }

    private static boolean startsWith(char[] chars, int position, int length, char[] phrase) {
        if (length - position < phrase.length) {
            return false;
        }
        for (int i = 1; i < phrase.length; i++) {
            if (chars[position + i] != phrase[i]) {
                return false;
            }
        }
        return true;
    }
}

package org.steelworks.data.tokenizer;

import java.lang.Character.UnicodeScript;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;

/** Detects a text's dominant writing system and returns its common name. */
final class WritingSystem {
    /** Japanese can consist mostly of Han characters, so one kana per this many of them identifies it. */
    private static final int MAX_HAN_PER_KANA = 20;

    private WritingSystem() {}

    static String of(String text) {
        Map<UnicodeScript, Integer> letters = new EnumMap<>(UnicodeScript.class);
        text.codePoints()
                .filter(Character::isLetter)
                .forEach(letter -> letters.merge(UnicodeScript.of(letter), 1, Integer::sum));
        int kana = letters.getOrDefault(UnicodeScript.HIRAGANA, 0) + letters.getOrDefault(UnicodeScript.KATAKANA, 0);
        int han = letters.getOrDefault(UnicodeScript.HAN, 0);
        if (kana > 0 && kana * MAX_HAN_PER_KANA >= han && kana + han >= maxCount(letters)) {
            return "Japanese";
        }
        return letters.entrySet().stream()
                .max(Map.Entry.comparingByValue())
                .map(entry -> name(entry.getKey()))
                .orElse("no letters");
    }

    private static int maxCount(Map<UnicodeScript, Integer> letters) {
        return letters.values().stream().mapToInt(Integer::intValue).max().orElse(0);
    }

    private static String name(UnicodeScript script) {
        return switch (script) {
            case HAN -> "Chinese";
            case HANGUL -> "Korean";
            default -> {
                String name = script.name().toLowerCase(Locale.ROOT).replace('_', ' ');
                yield Character.toUpperCase(name.charAt(0)) + name.substring(1);
            }
        };
    }
}

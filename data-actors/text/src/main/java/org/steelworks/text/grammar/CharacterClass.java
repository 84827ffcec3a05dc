package org.steelworks.text.grammar;

import com.ibm.icu.text.UnicodeSet;

/**
 * A character class of a pattern. Validators disagree about some: {@code \w} is ASCII in JavaScript, and Unicode in Python.
 * The sets are never changed.
 *
 * @param certain the characters that match in all validators
 * @param possible the characters that match in at least one
 */
record CharacterClass(UnicodeSet certain, UnicodeSet possible) {
    static final CharacterClass NONE = of(UnicodeSet.EMPTY);
    static final CharacterClass DIGIT = of("[0-9]", "[\\p{Nd}]");
    static final CharacterClass WORD = of("[0-9A-Za-z_]", "[\\p{Alphabetic}\\p{M}\\p{N}\\p{Pc}\\p{Join_Control}]");
    static final CharacterClass SPACE = of("[\\x09-\\x0D\\x20]", "[\\p{White_Space}\\x1C-\\x1F\\uFEFF]");
    static final CharacterClass DOT =
            of("[\\x0A]", "[\\x0A\\x0D\\x85\\u2028\\u2029]").negated();

    private static CharacterClass of(String certain, String possible) {
        return new CharacterClass(new UnicodeSet(certain).freeze(), new UnicodeSet(possible).freeze());
    }

    static CharacterClass of(UnicodeSet set) {
        return new CharacterClass(set, set);
    }

    static CharacterClass of(int character) {
        return of(new UnicodeSet(character, character));
    }

    boolean isSingle() {
        return possible.size() == 1;
    }

    CharacterClass negated() {
        return new CharacterClass(new UnicodeSet(possible).complement(), new UnicodeSet(certain).complement());
    }

    CharacterClass or(CharacterClass other) {
        return new CharacterClass(
                new UnicodeSet(certain).addAll(other.certain), new UnicodeSet(possible).addAll(other.possible));
    }

    CharacterClass caseInsensitive() {
        UnicodeSet ascii = new UnicodeSet(certain)
                .retain(0, 0x7F)
                .closeOver(UnicodeSet.CASE_INSENSITIVE)
                .retain(0, 0x7F);
        return new CharacterClass(
                ascii.addAll(certain).removeAllStrings(),
                new UnicodeSet(possible).closeOver(UnicodeSet.CASE_INSENSITIVE).removeAllStrings());
    }
}

package org.steelworks.data.read.office;

import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Decides whether a hyphen at the end of a line splits a word or belongs to a compound. It follows the word's spelling
 * elsewhere in the document. If the word occurs nowhere else, it uses common parts of English compounds.
 */
final class HyphenRule {
    private static final Pattern WORD = Pattern.compile("[\\p{L}\\p{M}\\p{N}]++(?:-[\\p{L}\\p{M}\\p{N}]++)*+");
    private static final Set<String> COMPOUND_PREFIXES =
            words("well self half ill non cross semi quasi high low long short"
                    + " full real open third twenty thirty forty fifty sixty seventy eighty ninety");
    private static final Set<String> COMPOUND_SUFFIXES = words(
            "based known specific related oriented defined friendly scale"
                    + " level term free driven owned made shaped sized style class quality year old dimensional purpose");
    private static final Set<String> SUFFIXES = words("ing ings er ers est ed ly ness ish less ize ized izes ization"
            + " ity ities ism istic ist en ened age ages way ways light lights lighted lighting cut cuts hand"
            + " sense nar nars colon colons conductor conductors come itude eth");
    /** Words that usually form compounds without a hyphen, as in "framework". */
    private static final Set<String> UNHYPHENATED_PREFIXES =
            words("with some every there where what when over under them your else"
                    + " work data name time back down frame inter counter after through never");

    private static final Set<String> CONJUNCTIONS = words("and or und oder bzw");

    private final Map<String, Integer> wordCounts = new HashMap<>();

    /** @param lines all lines of the document */
    HyphenRule(Stream<String> lines) {
        boolean[] previousLineHyphenated = {false};
        lines.forEachOrdered(line -> {
            Matcher word = WORD.matcher(line);
            while (word.find()) {
                boolean fragment = (previousLineHyphenated[0] && word.start() == 0)
                        || (word.end() == line.length() - 1 && endsWithHyphen(line));
                if (!fragment) {
                    wordCounts.merge(word.group().toLowerCase(Locale.ROOT), 1, Integer::sum);
                }
            }
            previousLineHyphenated[0] = endsWithHyphen(line);
        });
    }

    /** Whether the line ends in a hyphen that is attached to a word. */
    static boolean endsWithHyphen(String line) {
        int last = line.length() - 1;
        return last > 0
                && (line.charAt(last) == '-' || line.charAt(last) == '\u2010')
                && Character.isLetterOrDigit(line.charAt(last - 1));
    }

    /** Returns the replacement for the hyphen and line break: nothing, a hyphen, or a hyphen and a space. */
    String joiner(String line, String next) {
        int from = line.length() - 1;
        while (from > 0 && (Character.isLetterOrDigit(line.charAt(from - 1)) || line.charAt(from - 1) == '-')) {
            from--;
        }
        Matcher word = WORD.matcher(next);
        if (!word.lookingAt()) {
            return "-";
        }
        String before = line.substring(from, line.length() - 1);
        String left = before.toLowerCase(Locale.ROOT);
        String right = word.group().toLowerCase(Locale.ROOT);
        int joinedCount = wordCounts.getOrDefault(left + right, 0);
        int hyphenatedCount = wordCounts.getOrDefault(left + "-" + right, 0);
        if (joinedCount + hyphenatedCount > 0) {
            return hyphenatedCount > joinedCount ? "-" : "";
        }
        if (CONJUNCTIONS.contains(right) && next.matches("(und|oder|bzw).*|\\S+ \\p{L}+-.*")) {
            return "- ";
        }
        boolean isAllCaps = before.equals(before.toUpperCase(Locale.ROOT)) && before.length() > 1;
        boolean nextIsAllCaps = word.group().equals(word.group().toUpperCase(Locale.ROOT));
        boolean caseChanges = isAllCaps ? !nextIsAllCaps : Character.isUpperCase(next.charAt(0));
        boolean adjoinsDigit = Character.isDigit(line.charAt(line.length() - 2)) || Character.isDigit(next.charAt(0));
        return caseChanges || adjoinsDigit || left.length() == 1 || isCompound(left, right) ? "-" : "";
    }

    private boolean isCompound(String left, String right) {
        String last = left.substring(left.lastIndexOf('-') + 1);
        String first = right.replaceFirst("-.*", "");
        if (SUFFIXES.contains(first) || wordCounts.containsKey(last + first)) {
            return false;
        }
        if (left.contains("-") || right.contains("-")) {
            // A long compound usually breaks at one of its hyphens.
            return true;
        }
        boolean bothAreWords = last.length() > 3
                && first.length() > 3
                && wordCounts.containsKey(last)
                && wordCounts.containsKey(first);
        return COMPOUND_PREFIXES.contains(last)
                || (!UNHYPHENATED_PREFIXES.contains(last)
                        && (bothAreWords || (last.length() > 2 && COMPOUND_SUFFIXES.contains(first))));
    }

    private static Set<String> words(String words) {
        return Set.of(words.split(" "));
    }
}

package org.steelworks.ops.docs;

import java.util.List;
import java.util.regex.Pattern;

/** Non-standard words and phrases that are banned, each with the standard term to use. To ban a word, add a line. */
final class BannedWords {
    private static final List<Ban> BANS = List.of(
            ban("(go|goes|going|gone|went) on", "resume, continue"),
            ban(
                    "behind (the|a|an|it|that|each|its|these)(?! (reverse proxy|proxy|firewall|NAT|load balancer))",
                    "after"),
            ban("mend(s|ed)?", "fix"),
            ban("passed over|(?<!\\b(a|one|the|each) )pass(es)? over", "skip"),
            ban("(?<!post-|@param )processors?", "CPU"),
            ban("cages?", "sandbox"),
            ban("science(?! (questions|facts|exam))", "hyperparameters"),
            ban("rivals?", "baseline"),
            ban("cleanings|(a|the) cleaning(?! (recipe|operator))", "preprocessing job"),
            ban("models? of others|foreign models?", "Hugging Face model"),
            ban("(first|second) compiler", "C1, C2"),
            ban("is no (file|folder|number|text)(?=[.,:;]|$)", "is not a ..."));

    private record Ban(Pattern words, String replacement) {}

    private BannedWords() {}

    private static Ban ban(String words, String replacement) {
        return new Ban(Pattern.compile("\\b(" + words + ")\\b", Pattern.CASE_INSENSITIVE), replacement);
    }

    /** Returns a message for each banned word in the text, with its replacement. */
    static List<String> findViolations(String text) {
        String oneLine = text.replaceAll("\\s+", " ");
        return BANS.stream()
                .flatMap(ban -> ban.words()
                        .matcher(oneLine)
                        .results()
                        .map(match -> "\"" + match.group() + "\": write " + ban.replacement()))
                .toList();
    }
}

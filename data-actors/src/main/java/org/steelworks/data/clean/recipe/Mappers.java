package org.steelworks.data.clean.recipe;

import java.util.List;
import java.util.Locale;
import org.steelworks.data.clean.Operator;
import org.steelworks.data.clean.map.ChineseConvertMapper;
import org.steelworks.data.clean.map.CleanCopyrightMapper;
import org.steelworks.data.clean.map.CleanEmailMapper;
import org.steelworks.data.clean.map.CleanHtmlMapper;
import org.steelworks.data.clean.map.CleanIpMapper;
import org.steelworks.data.clean.map.CleanLinksMapper;
import org.steelworks.data.clean.map.ExpandMacroMapper;
import org.steelworks.data.clean.map.FixUnicodeMapper;
import org.steelworks.data.clean.map.PunctuationNormalizationMapper;
import org.steelworks.data.clean.map.RemoveRepeatSentencesMapper;
import org.steelworks.data.clean.map.RemoveSpecificCharsMapper;
import org.steelworks.data.clean.map.WhitespaceNormalizationMapper;
import org.steelworks.text.UnicodeRepair;

/**
 * The mappers available to recipes. The Steelworks-specific parameter {@code careful: true} disables behaviour that
 * damages ordinary text. Its default, false, matches Data-Juicer.
 */
final class Mappers {
    static final String CAREFUL = "careful";

    private Mappers() {}

    static List<OperatorEntry> entries() {
        OperatorParameter replacement = OperatorParameter.text("repl", "", "Literal replacement for each match.");
        return List.of(
                new OperatorEntry(
                        ChineseConvertMapper.NAME,
                        List.of(
                                OperatorParameter.text(
                                        "mode", "s2t", "Direction of the conversion; t2s, traditional to simplified."),
                                careful(
                                        "Whether only Chinese is converted, not Japanese, Korean or names in other languages.")),
                        Mappers::chineseConvert),
                new OperatorEntry(
                        CleanEmailMapper.NAME, List.of(replacement), a -> new CleanEmailMapper(replacement(a))),
                new OperatorEntry(
                        CleanHtmlMapper.NAME,
                        List.of(
                                careful(
                                        "Whether a < that does not start an HTML tag is kept, and block elements start a new line.")),
                        a -> new CleanHtmlMapper(a.getBoolean(CAREFUL))),
                new OperatorEntry(
                        CleanLinksMapper.NAME,
                        List.of(
                                replacement,
                                careful(
                                        "Whether only web addresses are links, not key:value or the Chinese text that follows.")),
                        a -> new CleanLinksMapper(replacement(a), a.getBoolean(CAREFUL))),
                new OperatorEntry(
                        FixUnicodeMapper.NAME,
                        List.of(
                                OperatorParameter.text(
                                        "normalization", "NFC", "Unicode normalization form: NFC, NFD, NFKC or NFKD."),
                                careful("Whether full-width punctuation and curly quotes are kept.")),
                        Mappers::fixUnicode),
                new OperatorEntry(
                        PunctuationNormalizationMapper.NAME, List.of(), a -> new PunctuationNormalizationMapper()),
                new OperatorEntry(
                        WhitespaceNormalizationMapper.NAME,
                        List.of(careful("Whether zero-width characters, which join emoji and letters, are kept.")),
                        a -> new WhitespaceNormalizationMapper(a.getBoolean(CAREFUL))),
                new OperatorEntry(
                        CleanIpMapper.NAME,
                        List.of(replacement, careful("Whether section and version numbers are kept.")),
                        a -> new CleanIpMapper(replacement(a), a.getBoolean(CAREFUL))),
                new OperatorEntry(CleanCopyrightMapper.NAME, List.of(), a -> new CleanCopyrightMapper()),
                new OperatorEntry(ExpandMacroMapper.NAME, List.of(), a -> new ExpandMacroMapper()),
                new OperatorEntry(
                        RemoveRepeatSentencesMapper.NAME,
                        List.of(
                                OperatorParameter.flag("lowercase", false, "Whether case is ignored."),
                                OperatorParameter.flag(
                                        "ignore_special_character",
                                        true,
                                        "Whether only ASCII letters and digits, Chinese characters and blanks count."),
                                OperatorParameter.integer(
                                        "min_repeat_sentence_length",
                                        2,
                                        "Sentences with fewer counted characters are always kept."),
                                careful(
                                        "Whether 2.5 is one number, and sentences that differ in punctuation are both kept.")),
                        a -> new RemoveRepeatSentencesMapper(
                                a.getBoolean("lowercase"),
                                a.getBoolean("ignore_special_character"),
                                a.getLong("min_repeat_sentence_length"),
                                a.getBoolean(CAREFUL),
                                a.getBoolean(OperatorEntry.PROSE_ONLY))),
                new OperatorEntry(
                        RemoveSpecificCharsMapper.NAME,
                        List.of(
                                OperatorParameter.texts(
                                        "chars_to_remove",
                                        "\u25C6\u25CF\u25A0\u25BA\u25BC\u25B2\u25B4\u2206\u25BB\u25B7\u2756\u2661\u25A1",
                                        "Characters to remove."),
                                OperatorParameter.flag(
                                        "keep_pipe",
                                        false,
                                        "Whether the ASCII pipe stays, which Data-Juicer deletes along with two or more characters.")),
                        a -> new RemoveSpecificCharsMapper(
                                a.getListOrCharacters("chars_to_remove"), a.getBoolean("keep_pipe"))));
    }

    private static OperatorParameter careful(String description) {
        return OperatorParameter.flag(CAREFUL, false, description);
    }

    private static Operator chineseConvert(Arguments arguments) {
        String mode = arguments.getString("mode");
        if (!mode.equals("t2s")) {
            throw new IllegalArgumentException("mode " + mode + " is not available; write mode: t2s, the only direction"
                    + " whose dictionaries come with this program");
        }
        return new ChineseConvertMapper(TextTables.traditionalToSimplified(), arguments.getBoolean(CAREFUL));
    }

    private static Operator fixUnicode(Arguments arguments) {
        String form = arguments.getString("normalization");
        for (UnicodeRepair.Form candidate : UnicodeRepair.Form.values()) {
            if (candidate.name().equals(form.toUpperCase(Locale.ROOT))) {
                return new FixUnicodeMapper(candidate, arguments.getBoolean(CAREFUL));
            }
        }
        throw new IllegalArgumentException(
                "normalization \"" + form + "\" is not a Unicode normalization form; write NFC, NFD, NFKC or NFKD");
    }

    private static String replacement(Arguments arguments) {
        String replacement = arguments.getString("repl");
        if (replacement.indexOf('\\') >= 0) {
            throw new IllegalArgumentException("repl \"" + replacement
                    + "\" has a backslash, which Data-Juicer takes for a group reference and this program does not"
                    + " support; write a text without one");
        }
        return replacement;
    }
}

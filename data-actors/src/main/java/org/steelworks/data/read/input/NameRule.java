package org.steelworks.data.read.input;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.steelworks.data.read.format.RawFormat;
import org.steelworks.data.read.record.ReadingRules;

/**
 * Selects a folder's input files by name. A file that the user names directly is always read.
 *
 * @param parts the accepted suffixes
 * @param anywhere whether a suffix may also occur in the middle of a name, as in Steel-LLM
 */
public record NameRule(List<String> parts, boolean anywhere) {
    /** Accepts every name. */
    public static final NameRule ANY = new NameRule(List.of(""), false);

    private static final List<String> COMPRESSION_SUFFIXES = List.of("", ".gz", ".zst", ".bz2", ".xz", ".zip");

    private static final String[] TEXTS = {".txt", ".text", ".md", ".markdown", ".rst", ".tex", ".org"};
    private static final List<String> OFFICE = List.of(".docx", ".doc", ".odt", ".rtf", ".epub", ".pdf");
    private static final String[] PAGES = {".html", ".htm", ".xhtml"};
    private static final String[] CRAWLS = {".warc", ".wet"};

    private static final List<String> TABLES = List.of(".xlsx", ".xlsm", ".feather");

    /** Returns a filter for tabular and JSON data files. */
    public static NameRule ofRows() {
        List<String> endings = new ArrayList<>(endings(false).parts());
        endings.addAll(withCompression(".csv", ".tsv"));
        endings.addAll(TABLES);
        return new NameRule(List.copyOf(endings), false);
    }

    public static NameRule of(RawFormat format, ReadingRules rules) {
        return switch (format) {
            case AUTO -> endings(rules == ReadingRules.CORRECTED);
            case JSONL, RECORDS -> endings(false);
            case TXT, TXT_LINES -> new NameRule(withCompression(".txt"), false);
            case DOCUMENT -> new NameRule(withCompression(TEXTS), false);
            case PAGE -> new NameRule(withCompression(PAGES), false);
            case OFFICE -> new NameRule(OFFICE, false);
            case WARC -> new NameRule(withCompression(CRAWLS), false);
            case ZHIHU, STARCODER -> new NameRule(List.of(".parquet"), true);
            case BAIKE, BAIDU_QA, BELLE_INSTRUCTION, BELLE_CONVERSATION, MOSS, FIREFLY, WIKI, WANJUAN, SKYPILE ->
                new NameRule(List.of(".json"), true);
        };
    }

    public boolean accepts(String name) {
        String lowerName = name.toLowerCase(Locale.ROOT);
        return parts.stream().anyMatch(part -> anywhere ? name.contains(part) : lowerName.endsWith(part));
    }

    /** Describes the rule as a verb phrase that completes "its name does not". */
    public String describe() {
        if (anywhere) {
            return "contain " + String.join(", ", parts);
        }
        List<String> plain = parts.stream()
                .filter(part -> COMPRESSION_SUFFIXES.stream()
                        .noneMatch(compression -> !compression.isEmpty() && part.endsWith(compression)))
                .toList();
        return "end in " + String.join(", ", plain) + " (also compressed as .gz, .zst, .bz2, .xz or .zip)";
    }

    private static NameRule endings(boolean withTexts) {
        List<String> endings = new ArrayList<>(withCompression(".json", ".jsonl"));
        endings.add(".jsonl.tar.gz");
        endings.add(".parquet");
        endings.add(".arrow");
        if (withTexts) {
            endings.addAll(withCompression(TEXTS));
            endings.addAll(withCompression(PAGES));
            endings.addAll(withCompression(CRAWLS));
            endings.addAll(withCompression(".csv", ".tsv"));
            endings.addAll(TABLES);
            endings.addAll(OFFICE);
        }
        return new NameRule(List.copyOf(endings), false);
    }

    private static List<String> withCompression(String... endings) {
        return COMPRESSION_SUFFIXES.stream()
                .flatMap(compression -> Stream.of(endings).map(ending -> ending + compression))
                .toList();
    }
}

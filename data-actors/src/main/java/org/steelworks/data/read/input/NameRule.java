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
 * @param suffixes the accepted suffixes
 * @param matchAnywhere whether a suffix may also occur in the middle of a name, as in Steel-LLM
 */
public record NameRule(List<String> suffixes, boolean matchAnywhere) {
    /** Accepts every name. */
    public static final NameRule ANY = new NameRule(List.of(""), false);

    private static final List<String> COMPRESSION_SUFFIXES = List.of("", ".gz", ".zst", ".zstd", ".bz2", ".xz", ".zip");

    private static final String[] TEXT_SUFFIXES = {".txt", ".text", ".md", ".markdown", ".rst", ".tex", ".org"};
    private static final List<String> OFFICE = List.of(".docx", ".doc", ".odt", ".rtf", ".epub", ".pdf");
    private static final String[] HTML_SUFFIXES = {".html", ".htm", ".xhtml"};
    private static final String[] WARC_SUFFIXES = {".warc", ".wet"};

    private static final List<String> TABLE_SUFFIXES = List.of(".xlsx", ".xlsm", ".feather");

    /** Returns a filter for tabular and JSON data files. */
    public static NameRule ofRows() {
        List<String> dataSuffixes = new ArrayList<>(dataSuffixes(false).suffixes());
        dataSuffixes.addAll(withCompression(".csv", ".tsv"));
        dataSuffixes.addAll(TABLE_SUFFIXES);
        return new NameRule(List.copyOf(dataSuffixes), false);
    }

    public static NameRule of(RawFormat format, ReadingRules rules) {
        return switch (format) {
            case AUTO -> dataSuffixes(rules == ReadingRules.CORRECTED);
            case JSONL, RECORDS -> dataSuffixes(false);
            case TXT, TXT_LINES -> new NameRule(withCompression(".txt"), false);
            case DOCUMENT -> new NameRule(withCompression(TEXT_SUFFIXES), false);
            case PAGE -> new NameRule(withCompression(HTML_SUFFIXES), false);
            case OFFICE -> new NameRule(OFFICE, false);
            case WARC -> new NameRule(withCompression(WARC_SUFFIXES), false);
            case ZHIHU, STARCODER -> new NameRule(List.of(".parquet"), true);
            case BAIKE,
                    BAIKE_FULL,
                    BAIDU_QA,
                    BELLE_INSTRUCTION,
                    BELLE_CONVERSATION,
                    MOSS,
                    FIREFLY,
                    WIKI,
                    WANJUAN,
                    SKYPILE -> new NameRule(List.of(".json"), true);
        };
    }

    public boolean accepts(String name) {
        String lowerName = name.toLowerCase(Locale.ROOT);
        return suffixes.stream().anyMatch(suffix -> matchAnywhere ? name.contains(suffix) : lowerName.endsWith(suffix));
    }

    /** Describes the rule as a verb phrase that completes "its name does not". */
    public String describe() {
        if (matchAnywhere) {
            return "contain " + String.join(", ", suffixes);
        }
        if (suffixes.stream().noneMatch(suffix -> suffix.endsWith(".xz"))) {
            return "end in " + String.join(", ", suffixes);
        }
        List<String> uncompressed = suffixes.stream()
                .filter(suffix -> COMPRESSION_SUFFIXES.stream()
                        .noneMatch(compression -> !compression.isEmpty() && suffix.endsWith(compression)))
                .toList();
        return "end in " + String.join(", ", uncompressed)
                + " (also compressed as .gz, .zst, .zstd, .bz2, .xz or .zip)";
    }

    private static NameRule dataSuffixes(boolean includeDocuments) {
        List<String> dataSuffixes = new ArrayList<>(withCompression(".json", ".jsonl", ".ndjson"));
        dataSuffixes.add(".jsonl.tar.gz");
        dataSuffixes.add(".parquet");
        dataSuffixes.add(".arrow");
        if (includeDocuments) {
            dataSuffixes.addAll(withCompression(TEXT_SUFFIXES));
            dataSuffixes.addAll(withCompression(HTML_SUFFIXES));
            dataSuffixes.addAll(withCompression(WARC_SUFFIXES));
            dataSuffixes.addAll(withCompression(".csv", ".tsv"));
            dataSuffixes.addAll(TABLE_SUFFIXES);
            dataSuffixes.addAll(OFFICE);
        }
        return new NameRule(List.copyOf(dataSuffixes), false);
    }

    private static List<String> withCompression(String... dataSuffixes) {
        return COMPRESSION_SUFFIXES.stream()
                .flatMap(compression -> Stream.of(dataSuffixes).map(suffix -> suffix + compression))
                .toList();
    }
}

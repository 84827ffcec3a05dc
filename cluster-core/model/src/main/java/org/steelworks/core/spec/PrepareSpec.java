package org.steelworks.core.spec;

import java.util.List;

/**
 * What a cleaning run reads and which operators it applies.
 *
 * @param inputs files and folders, in the order in which their documents come out
 * @param operators one of {@link #BUILT_IN}, or the path of an operator recipe
 * @param skippedOperators names of operators of that recipe that are left out
 * @param out folder for the documents, or null where the command names it
 * @param document what a document is in a text file, one of {@link #DOCUMENTS}
 * @param encoding of all text files, one of {@link #ENCODINGS}
 * @param trace whether {@code trace.jsonl} is written, with every document where {@code traceSample} is 0
 * @param traceSample so many documents are in it; 0 for as many as {@code trace} says
 */
public record PrepareSpec(
        List<String> inputs,
        String operators,
        List<String> skippedOperators,
        String out,
        String document,
        String encoding,
        boolean trace,
        int traceSample) {
    /** Not said: the command decides, or the file's content. */
    public static final String BY_COMMAND = "auto";

    /** What a document may be in a text file. */
    public static final List<String> DOCUMENTS = List.of(BY_COMMAND, "file", "paragraph", "line");

    /** Encodings that can be named. */
    public static final List<String> ENCODINGS = List.of(
            BY_COMMAND,
            "UTF-8",
            "UTF-16LE",
            "UTF-16BE",
            "GB18030",
            "Big5",
            "Shift_JIS",
            "EUC-JP",
            "EUC-KR",
            "windows-1252",
            "windows-1251",
            "KOI8-R",
            "windows-1250",
            "windows-1253",
            "windows-1254",
            "windows-1255",
            "windows-1256",
            "windows-1257",
            "windows-1258",
            "windows-874",
            "ISO-8859-2",
            "ISO-8859-3",
            "ISO-8859-4",
            "ISO-8859-5",
            "ISO-8859-6",
            "ISO-8859-7",
            "ISO-8859-8",
            "ISO-8859-13",
            "ISO-8859-15",
            "ISO-8859-16",
            "KOI8-U",
            "IBM866",
            "macintosh",
            "x-mac-cyrillic",
            "ISO-2022-JP");

    /** The built-in recipe for natural language, as published. */
    public static final String STEEL_TEXT = "steel-text";

    /** Names of the built-in recipes. */
    public static final List<String> BUILT_IN =
            List.of(STEEL_TEXT, "steel-text-perplexity", "steel-text-corrected", "steel-code");

    public PrepareSpec {
        inputs = List.copyOf(inputs);
        skippedOperators = List.copyOf(skippedOperators);
        if (inputs.isEmpty()) {
            throw new IllegalArgumentException("prepare.in is empty, it must name at least one file or folder");
        }
    }

    /** Whether {@link #operators()} is a built-in recipe and no file. */
    public boolean operatorsBuiltIn() {
        return BUILT_IN.contains(operators);
    }
}

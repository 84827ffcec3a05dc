package org.steelworks.core.spec;

import java.util.List;

/**
 * The inputs and operators of a preprocessing job.
 *
 * @param inputs files and folders, in output order
 * @param operators one of {@link #BUILT_IN}, or the path of an operator recipe
 * @param skippedOperators the names of that recipe's operators to skip
 * @param benchmarks the files and folders whose questions no document may contain
 * @param out the output folder, or null if the command line gives it
 * @param document how text files are split into documents, one of {@link #DOCUMENTS}
 * @param encoding the encoding of all text files, one of {@link #ENCODINGS}
 * @param trace whether to write {@code trace.jsonl}, which covers every document if {@code traceSample} is 0
 * @param traceSample the number of documents to trace, or 0 to trace all or none according to {@code trace}
 */
public record PrepareSpec(
        List<String> inputs,
        String operators,
        List<String> skippedOperators,
        List<String> benchmarks,
        String out,
        String document,
        String encoding,
        boolean trace,
        int traceSample) {
    /** Leaves the choice to the command line or to detection from the file's content. */
    public static final String AUTO = "auto";

    /** The ways to split a text file into documents. */
    public static final List<String> DOCUMENTS = List.of(AUTO, "file", "paragraph", "line");

    /** The supported encodings. */
    public static final List<String> ENCODINGS = List.of(
            AUTO,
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
        benchmarks = List.copyOf(benchmarks);
        if (inputs.isEmpty()) {
            throw new IllegalArgumentException("prepare.in is empty, it must name at least one file or folder");
        }
    }

    /** Returns whether {@link #operators()} names a built-in recipe instead of a file. */
    public boolean operatorsBuiltIn() {
        return BUILT_IN.contains(operators);
    }
}

package org.steelworks.data.read.input;

import java.nio.file.Path;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.steelworks.data.read.RawFile;
import org.steelworks.data.read.record.Split;

/**
 * Assigns the files of a data set to splits by their paths, as the Hugging Face {@code datasets} library does. Unlike it,
 * this rule ignores letter case, and never puts {@code train/test.jsonl} into the train split.
 */
final class SplitRule {
    private static final Pattern SHARD = Pattern.compile("data/(\\w+(?:\\.\\w+)*)-[0-9]{5}-of-[0-9]{5}[^/]*");

    private static final Pattern FORMAT =
            Pattern.compile("(?i)\\.(parquet|arrow|feather|(?:nd)?json|csv|tsv|xls)[lxm]?(\\.tar)?"
                    + RawFile.OPTIONAL_COMPRESSION + "$");

    /** The order in which {@code datasets} prefers formats that are equally frequent, and then the formats that it lacks. */
    private static final List<String> PREFERRED_FORMATS =
            List.of("parquet", "arrow", "json", "csv", "tsv", "feather", "xls");

    private SplitRule() {}

    /** Returns the tables and JSON files of one split that are not in its most frequent format. */
    static List<Path> inOtherFormats(List<Path> files) {
        List<String> formats = files.stream().map(SplitRule::format).toList();
        String best = Collections.max(
                PREFERRED_FORMATS, Comparator.comparingInt(format -> Collections.frequency(formats, format)));
        return files.stream()
                .filter(file -> !format(file).isEmpty() && !format(file).equals(best))
                .toList();
    }

    private static String format(Path file) {
        Matcher suffix = FORMAT.matcher(file.toString());
        return suffix.find() ? suffix.group(1).toLowerCase(Locale.ROOT).replace("ndjson", "json") : "";
    }

    /** The name that the copies of a file in several formats share. */
    static String withoutFormat(Path file) {
        return FORMAT.matcher(file.toString()).replaceFirst("");
    }

    /** The split names of files such as {@code data/train-00000-of-00002.parquet}. Other files are omitted. */
    static Map<String, String> ofShards(List<String> paths) {
        Map<String, String> splits = new LinkedHashMap<>();
        for (String path : paths) {
            Matcher shard = SHARD.matcher(path);
            if (shard.matches()) {
                splits.put(path, shard.group(1));
            }
        }
        return splits;
    }

    /**
     * Returns the split of a slash-separated path, from the innermost folder name with a keyword, or else from the file
     * name.
     */
    static Split byKeyword(String path) {
        String[] names = path.split("/", -1);
        String file = names[names.length - 1];
        Split fileSplit = Split.of(file);
        boolean isOnlyKeyword =
                Split.of(Split.words(file).get(0)).isHeldOut() && file.matches("[A-Za-z]+(-of-|[-_ 0-9])*+\\..*");
        for (int i = names.length - 2; i >= 0 && !isOnlyKeyword; i--) {
            if (Split.of(names[i]) != Split.OTHER) {
                return Split.of(names[i]);
            }
        }
        return fileSplit;
    }
}

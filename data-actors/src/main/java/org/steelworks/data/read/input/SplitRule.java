package org.steelworks.data.read.input;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.steelworks.data.read.record.Split;

/**
 * Assigns the files of a data set to splits by their paths, as the Hugging Face {@code datasets} library does. Unlike it,
 * this rule ignores letter case, and never puts {@code train/test.jsonl} into the train split.
 */
final class SplitRule {
    private static final Pattern SHARD = Pattern.compile("data/(\\w+(?:\\.\\w+)*)-[0-9]{5}-of-[0-9]{5}[^/]*");

    private SplitRule() {}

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

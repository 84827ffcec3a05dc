package org.steelworks.data.finetune.convert;

import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/**
 * The order in which Steel-LLM reads a dataset's files, based on case-insensitive subset and split names.
 *
 * @param subsets the subsets, as they appear in folder or file names, or empty if there are none
 * @param splits the splits to read. If empty, all files are read.
 * @param excludedFolder a folder to exclude because it holds the same rows in another form, or empty
 */
record SourceOrder(List<String> subsets, List<String> splits, String excludedFolder) {
    /** All files, by name. */
    static final SourceOrder BY_NAME = new SourceOrder(List.of(), List.of(), "");

    /** This split may also be called dev. */
    private static final String VALIDATION = "validation";

    /** The number of trailing path components searched for a subset name. */
    private static final int MAX_DEPTH = 4;

    /** Whether a file found in a folder belongs to one of the splits to read. */
    boolean includes(Path file) {
        return splits.isEmpty()
                || (!detectedSplit(file).isEmpty() && !folder(file).equalsIgnoreCase(excludedFolder));
    }

    /** Returns a file's split, which defaults to the first. Empty if the dataset has no splits. */
    String split(Path file) {
        String detectedSplit = detectedSplit(file);
        return detectedSplit.isEmpty() && !splits.isEmpty() ? splits.get(0) : detectedSplit;
    }

    /** Returns the sort key. Files of equal rank keep their order. */
    int rank(Path file) {
        return subsetIndex(file) * (splits.size() + 1) + Math.max(0, splits.indexOf(split(file)));
    }

    private static String folder(Path file) {
        Path folder = file.toAbsolutePath().getParent().getFileName();
        return folder == null ? "" : folder.toString();
    }

    private String detectedSplit(Path file) {
        for (String split : splits) {
            String name = split.equals(VALIDATION) ? "(validation|dev)" : split;
            boolean matchesFileName = Pattern.compile("(?i)(\\A|-)" + name + "(-\\d+-of-\\d+)?(_complete)?\\.")
                    .matcher(file.getFileName().toString())
                    .find();
            if (matchesFileName || folder(file).equalsIgnoreCase(split)) {
                return split;
            }
        }
        return "";
    }

    /** Returns the index of the subset named by the innermost matching path component. */
    private int subsetIndex(Path file) {
        Path path = file.toAbsolutePath();
        for (int i = 0; i < MAX_DEPTH && path != null && path.getFileName() != null; i++) {
            String name = path.getFileName().toString();
            for (int subsetIndex = 0; subsetIndex < subsets.size(); subsetIndex++) {
                if (Pattern.compile("(?i)(\\A|-)" + subsets.get(subsetIndex) + "(\\z|-)")
                        .matcher(name)
                        .find()) {
                    return subsetIndex;
                }
            }
            path = path.getParent();
        }
        return subsets.size();
    }
}

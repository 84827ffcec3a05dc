package org.steelworks.data.finetune.convert;

import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/**
 * The order in which Steel-LLM reads a dataset's files, based on case-insensitive subset and split names.
 *
 * @param parts the subsets, as they appear in folder or file names, or empty if there are none
 * @param splits the splits to read. If empty, all files are read.
 * @param excludedFolder a folder to exclude because it holds the same rows in another form, or empty
 */
record SourceOrder(List<String> parts, List<String> splits, String excludedFolder) {
    /** All files, by name. */
    static final SourceOrder BY_NAME = new SourceOrder(List.of(), List.of(), "");

    /** This split may also be called dev. */
    private static final String VALIDATION = "validation";

    /** The number of trailing path components searched for a subset name. */
    private static final int MAX_DEPTH = 4;

    /** Whether a file found in a folder belongs to one of the splits to read. */
    boolean includes(Path file) {
        return splits.isEmpty() || (!named(file).isEmpty() && !folder(file).equalsIgnoreCase(excludedFolder));
    }

    /** Returns a file's split, which defaults to the first. Empty if the dataset has no splits. */
    String split(Path file) {
        String named = named(file);
        return named.isEmpty() && !splits.isEmpty() ? splits.get(0) : named;
    }

    /** Returns the sort key. Files of equal rank keep their order. */
    int rank(Path file) {
        return part(file) * (splits.size() + 1) + Math.max(0, splits.indexOf(split(file)));
    }

    private static String folder(Path file) {
        Path folder = file.toAbsolutePath().getParent().getFileName();
        return folder == null ? "" : folder.toString();
    }

    private String named(Path file) {
        for (String split : splits) {
            String name = split.equals(VALIDATION) ? "(validation|dev)" : split;
            boolean named = Pattern.compile("(?i)(\\A|-)" + name + "(-\\d+-of-\\d+)?(_complete)?\\.")
                    .matcher(file.getFileName().toString())
                    .find();
            if (named || folder(file).equalsIgnoreCase(split)) {
                return split;
            }
        }
        return "";
    }

    /** Returns the index of the subset named by the innermost matching path component. */
    private int part(Path file) {
        Path path = file.toAbsolutePath();
        for (int i = 0; i < MAX_DEPTH && path != null && path.getFileName() != null; i++) {
            String name = path.getFileName().toString();
            for (int part = 0; part < parts.size(); part++) {
                if (Pattern.compile("(?i)(\\A|-)" + parts.get(part) + "(\\z|-)")
                        .matcher(name)
                        .find()) {
                    return part;
                }
            }
            path = path.getParent();
        }
        return parts.size();
    }
}

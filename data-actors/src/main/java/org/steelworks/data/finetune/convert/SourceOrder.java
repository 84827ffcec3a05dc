package org.steelworks.data.finetune.convert;

import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/**
 * The order in which the original reads a set's files, by names of folders and splits. Letter case does not matter.
 *
 * @param parts of the set, as a folder or the file itself names them; empty for a set without parts
 * @param splits that are read; empty for a set without splits, of which all files are read
 * @param without a folder of the same rows in another form, which is not read; empty for none
 */
record SourceOrder(List<String> parts, List<String> splits, String without) {
    /** All files, by name. */
    static final SourceOrder BY_NAME = new SourceOrder(List.of(), List.of(), "");

    /** Another name of a split. */
    private static final String VALIDATION = "validation";

    /** Names of a file and the folders above it that are looked at. */
    private static final int NAMES = 4;

    /** Whether the file, found in a folder, is one of a split that is read. */
    boolean takes(Path file) {
        return splits.isEmpty() || (!named(file).isEmpty() && !folder(file).equalsIgnoreCase(without));
    }

    /** The split of a file, the first one where it names none; empty for a set without splits. */
    String split(Path file) {
        String named = named(file);
        return named.isEmpty() && !splits.isEmpty() ? splits.get(0) : named;
    }

    /** What files are sorted by; those with the same rank stay as they are. */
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

    /** The nearest name that has one decides. */
    private int part(Path file) {
        Path path = file.toAbsolutePath();
        for (int i = 0; i < NAMES && path != null && path.getFileName() != null; i++) {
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

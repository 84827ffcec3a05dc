package org.steelworks.ops.cli.quickstart;

import java.nio.file.Path;
import java.util.List;
import org.steelworks.data.read.unit.TextFiles;

/**
 * What a quickstart on one's own text is asked for.
 *
 * @param in files and folders of text
 * @param texts how text files are read
 * @param dir folder of everything it makes
 * @param minutes that it may take, about
 * @param workers worker processes
 * @param resume go on with what is in {@code dir}
 * @param port of the dashboard, 0 for a free one
 */
public record OwnTextSpec(
        List<Path> in, TextFiles texts, Path dir, int minutes, int workers, boolean resume, int port) {
    private static final int A_WEEK = 7 * 24 * 60;

    public OwnTextSpec {
        in = List.copyOf(in);
        if (minutes < 1 || minutes > A_WEEK) {
            throw new IllegalArgumentException("--minutes is " + minutes + ", must be 1 to " + A_WEEK + " (a week)");
        }
        if (workers < 1 || workers > OwnTextRecipe.LEAVES) {
            throw new IllegalArgumentException("--workers is " + workers + ", must be 1 to " + OwnTextRecipe.LEAVES
                    + ": a step has " + OwnTextRecipe.LEAVES + " leaves (gradient accumulation groups)");
        }
    }
}

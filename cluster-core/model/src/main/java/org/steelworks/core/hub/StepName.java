package org.steelworks.core.hub;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * A step of a run, written {@code RUN@STEP}. It takes precedence over a hub name, but not over an existing path with
 * that full name.
 *
 * @param run an existing folder
 * @param revision the text after the last {@code @}, which {@link #step} validates
 */
public record StepName(Path run, String revision) {

    /** Empty if the path exists, or if the part before its last {@code @} is not a folder. */
    public static Optional<StepName> of(Path path) {
        String text = path.toString();
        int at = text.lastIndexOf('@');
        if (at < 1 || text.indexOf('/', at) >= 0 || Files.exists(path)) {
            return Optional.empty();
        }
        Path run = Path.of(text.substring(0, at));
        return Files.isDirectory(run) ? Optional.of(new StepName(run, text.substring(at + 1))) : Optional.empty();
    }

    /** Returns the run folder if the path names a step, otherwise the path itself. */
    public static Path folderOf(Path path) {
        return of(path).map(StepName::run).orElse(path);
    }

    /** @throws IllegalArgumentException if the revision is not a number */
    public long step() {
        if (!revision.matches("[0-9]{1,18}")) {
            throw new IllegalArgumentException(this + ": " + run + " is a folder, so '" + revision
                    + "' must be the number of a step; write for example " + run + "@100");
        }
        return Long.parseLong(revision);
    }

    @Override
    public String toString() {
        return run + "@" + revision;
    }
}

package org.steelworks.core.job;

import java.nio.file.Path;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * Everything that a job may use, as it was resolved and checked at submit.
 *
 * @param reads absolute paths and S3 URLs; a folder includes its contents
 * @param writes absolute paths and S3 URLs of folders that the job adds files to, and the URLs of its trackers and
 *     environments
 * @param hubModels {@code owner/name}
 * @param programs whole command lines
 */
public record JobInputs(List<String> reads, List<String> writes, List<String> hubModels, List<List<String>> programs) {
    public JobInputs {
        reads = List.copyOf(reads);
        writes = List.copyOf(writes);
        hubModels = List.copyOf(hubModels);
        programs = List.copyOf(programs);
    }

    /** Returns a copy that also allows reading and writing a folder, such as that of a stage's pipeline. */
    public JobInputs with(Path folder) {
        return new JobInputs(with(reads, folder), with(writes, folder), hubModels, programs);
    }

    public JobInputs withPaths(UnaryOperator<String> change) {
        UnaryOperator<List<String>> all = paths -> paths.stream().map(change).toList();
        return new JobInputs(
                all.apply(reads),
                all.apply(writes),
                hubModels,
                programs.stream().map(all).toList());
    }

    private static List<String> with(List<String> paths, Path folder) {
        return Stream.concat(paths.stream(), Stream.of(folder.toString())).toList();
    }
}

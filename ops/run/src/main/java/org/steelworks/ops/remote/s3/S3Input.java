package org.steelworks.ops.remote.s3;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.steelworks.checkpoint.huggingface.MergedAdapterFile;
import org.steelworks.checkpoint.huggingface.ModelLicence;
import org.steelworks.core.s3.S3Cache;
import org.steelworks.core.s3.S3Url;
import org.steelworks.core.spec.DataSpec;
import org.steelworks.core.spec.ExamplesSpec;
import org.steelworks.core.spec.RunSpec;

/** An object or a folder that a job reads, and which of the folder's objects it needs. */
public record S3Input(S3Url url, Part part) {

    /** Selects which objects of a folder to download. */
    public enum Part {
        ALL(".*"),
        /** The shard index, which holds the token counts, and the copy of the tokenizer. */
        INDEX("index\\.json|tokenizer/[^/]*"),
        /** A Hugging Face model, without its subfolders and weights in other formats. */
        MODEL("[^/]*\\.safetensors|" + MergedAdapterFile.FILE + "|" + Part.METADATA_FILES),
        /** A model's configuration, tokenizer and licence. */
        DESCRIPTION(Part.METADATA_FILES);

        private static final String METADATA_FILES = "[^/]*\\.(json|txt|jinja|model|md)";

        private final Pattern names;

        Part(String names) {
            this.names = Pattern.compile(names, Pattern.DOTALL);
        }
    }

    boolean selects(S3Url object) {
        String name = object.equals(url) ? url.name() : url.relativize(object);
        return part.names.matcher(name).matches() || (part != Part.INDEX && ModelLicence.isLicenceFile(name));
    }

    /** Returns an input for each path that points into this machine's S3 cache. */
    public static List<S3Input> fromPaths(Stream<String> paths, Part part) {
        return paths.filter(Objects::nonNull)
                .flatMap(path -> S3Cache.fromEnvironment().url(Path.of(path)).stream())
                .distinct()
                .map(url -> new S3Input(url, part))
                .toList();
    }

    /** The shards of a training run. */
    public static List<S3Input> shards(RunSpec.Training run, Part part) {
        return fromPaths(
                Stream.concat(run.data().train().stream(), run.data().validation().stream())
                        .map(DataSpec.ShardSource::path),
                part);
    }

    /**
     * Returns a fine-tuning run's example files in S3. A fork has none, because it reuses its parent's tokenized data.
     */
    public static List<S3Input> examples(RunSpec.Training run) {
        ExamplesSpec files = run.examples();
        return files == null || run.fork() != null
                ? List.of()
                : fromPaths(
                        Stream.concat(files.train().stream(), files.validation().stream())
                                .map(ExamplesSpec.Source::path),
                        Part.ALL);
    }

    /**
     * The inputs that a training run still has to copy into its folder.
     *
     * @param encoded whether its examples are already tokenized
     */
    public static List<S3Input> neededAtStart(RunSpec.Training run, boolean encoded) {
        List<S3Input> inputs = new ArrayList<>(fromPaths(
                Stream.concat(Stream.ofNullable(run.model().init()), run.teacherPath().stream()), Part.MODEL));
        inputs.addAll(encoded ? List.of() : examples(run));
        return inputs;
    }
}

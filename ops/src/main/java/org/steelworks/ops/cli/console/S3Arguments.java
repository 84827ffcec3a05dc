package org.steelworks.ops.cli.console;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.steelworks.core.hub.HubData;
import org.steelworks.core.recipe.RunInputCopies;
import org.steelworks.core.s3.S3Cache;
import org.steelworks.core.s3.S3Url;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.ops.platform.machine.ByteSize;
import org.steelworks.ops.remote.s3.S3Copies;
import org.steelworks.ops.remote.s3.S3Input;
import org.steelworks.ops.remote.s3.S3Progress;
import org.steelworks.ops.run.finetune.TuningRun;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.TypeConversionException;

/** Resolves a command's S3 URL arguments, and shows the progress of their transfers. */
public final class S3Arguments {
    private S3Arguments() {}

    /** Converts an option that accepts a path or an S3 URL. {@link S3Url#fromPath} tells them apart. */
    public static final class PathOrUrl implements ITypeConverter<Path> {
        @Override
        public Path convert(String text) {
            try {
                return S3Url.isUrl(text) ? Path.of(S3Url.parse(text).toString()) : localPath(text);
            } catch (IllegalArgumentException e) {
                throw new TypeConversionException(e.getMessage());
            }
        }
    }

    /** Converts all other path options. Rejects URLs, which would otherwise name a local folder {@code s3:}. */
    public static Path localPath(String text) {
        if (HubData.isUrl(text)) {
            throw new TypeConversionException("a hub data set is not supported here: give a local path");
        }
        if (S3Url.isUrl(text)) {
            throw new TypeConversionException("an S3 URL is not supported here: give a local path");
        }
        return Path.of(text);
    }

    /** Downloads the inputs that are in S3, and returns local paths for all. */
    public static List<Path> local(CommandSpec command, List<Path> inputs) throws IOException {
        List<Path> local = inputs.stream()
                .map(path -> S3Url.fromPath(path)
                        .map(S3Cache.fromEnvironment()::path)
                        .orElse(path))
                .toList();
        fetch(command, S3Input.fromPaths(local.stream().map(Path::toString), S3Input.Part.ALL));
        return local;
    }

    /** Downloads the inputs that the run in the given folder still needs. */
    public static void fetchForRun(CommandSpec command, RunSpec.Training run, Path dir) throws IOException {
        List<S3Input> inputs = new ArrayList<>(S3Input.neededAtStart(run, TuningRun.isPrepared(dir)));
        List<S3Input> shards = S3Input.shards(run, S3Input.Part.ALL);
        if ((run.fork() == null && !RunInputCopies.hasStarted(dir)) || !S3Copies.areComplete(shards)) {
            inputs.addAll(shards);
        }
        fetch(command, inputs);
    }

    /** Downloads what is needed to describe a run's data: its examples, or the indexes of its shards. */
    public static void fetchForPreview(CommandSpec command, RunSpec.Training run) throws IOException {
        fetch(command, run.kind().isFineTuning() ? S3Input.examples(run) : S3Input.shards(run, S3Input.Part.INDEX));
    }

    private static void fetch(CommandSpec command, List<S3Input> inputs) throws IOException {
        if (!inputs.isEmpty()) {
            try (Progress progress = new Progress(command, "downloading");
                    S3Copies copies = new S3Copies(progress)) {
                copies.fetch(inputs);
            }
        }
    }

    /** Shows transfers on standard error. */
    public static final class Progress implements S3Progress, AutoCloseable {
        private final CommandSpec command;
        private final String verb;
        private S3Url currentUrl;
        private ProgressLine line;

        public Progress(CommandSpec command, String verb) {
            this.command = command;
            this.verb = verb;
        }

        @Override
        public void onProgress(S3Url url, long done, long total) {
            if (!url.equals(currentUrl)) {
                close();
                currentUrl = url;
                line = Invocation.of(command).progress(verb);
                if (!Invocation.of(command).quiet()) {
                    command.commandLine().getErr().println(verb + " " + url + " (" + ByteSize.format(total) + ")");
                }
            }
            line.show(done, total, ByteSize.format(done) + " of " + ByteSize.format(total));
        }

        @Override
        public void close() {
            if (line != null) {
                line.close();
            }
        }
    }
}

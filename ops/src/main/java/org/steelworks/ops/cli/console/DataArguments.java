package org.steelworks.ops.cli.console;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.steelworks.core.hub.DataPart;
import org.steelworks.core.hub.HubData;
import org.steelworks.core.hub.HubDataUse;
import org.steelworks.core.hub.HubException;
import org.steelworks.core.hub.HubName;
import org.steelworks.core.io.Disk;
import org.steelworks.ops.remote.hub.HubDatasets;
import org.steelworks.ops.remote.hub.HubSettings;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.TypeConversionException;

/** Resolves command-line arguments that may name data sets on a hub. */
public final class DataArguments {
    public static final String HELP = " Also takes hf://datasets/owner/name.";

    /** The file in an output folder that records commits. Each line has a commit, a space and the name as it was given. */
    private static final String LOCK_FILE = "hub-data.lock";

    private DataArguments() {}

    /** Converts a path or a hub URL. {@link HubData#fromPath} tells them apart. */
    public static final class PathOrHub implements ITypeConverter<Path> {
        @Override
        public Path convert(String text) {
            try {
                return HubData.isUrl(text) ? Path.of(HubData.parse(text).toString()) : S3Arguments.localPath(text);
            } catch (IllegalArgumentException e) {
                throw new TypeConversionException("'" + text + "' is " + e.getMessage());
            }
        }
    }

    /** Converts a path, a hub URL or an S3 URL. */
    public static final class PathOrUrl implements ITypeConverter<Path> {
        @Override
        public Path convert(String text) {
            return HubData.isUrl(text) ? new PathOrHub().convert(text) : new S3Arguments.PathOrUrl().convert(text);
        }
    }

    /** Applies {@link #local(CommandSpec, Path, DataPart, Path)} to each input. */
    public static List<Path> local(CommandSpec command, List<Path> inputs, DataPart.Kind kind, Path out)
            throws IOException {
        List<Path> local = new ArrayList<>();
        for (Path input : inputs) {
            local.add(local(command, input, DataPart.of(kind), out));
        }
        return local;
    }

    /**
     * Downloads an input that is on the hub, and returns its local path. Returns any other input, or null, unchanged.
     *
     * @param out the folder that records the commit, so that a resumed command reads the same data; null for none
     */
    public static Path local(CommandSpec command, Path input, DataPart part, Path out) throws IOException {
        HubData data = Optional.ofNullable(input).flatMap(HubData::fromPath).orElse(null);
        if (data == null) {
            return input;
        }
        if (out == null) {
            return fetch(command, data, part);
        }
        HubName recorded = recorded(out, data.name()).orElse(null);
        if (recorded != null) {
            Invocation.of(command).note("Using " + recorded + ", as recorded in " + out.resolve(LOCK_FILE));
            return fetch(command, data.withRevision(recorded.revision()), part);
        }
        Path local = fetch(command, data, part);
        String commit =
                HubData.ofLocalPath(local.toString()).orElseThrow().name().revision();
        Disk.replace(
                Files.createDirectories(out).resolve(LOCK_FILE), lockText(out) + commit + " " + data.name() + "\n");
        return local;
    }

    private static Optional<HubName> recorded(Path out, HubName name) throws IOException {
        return lockText(out)
                .lines()
                .filter(line -> line.endsWith(" " + name))
                .map(line -> name.withRevision(line.split(" ", 2)[0]))
                .filter(HubName::pinned)
                .findFirst();
    }

    private static String lockText(Path out) throws IOException {
        return Files.exists(out.resolve(LOCK_FILE)) ? Files.readString(out.resolve(LOCK_FILE)) : "";
    }

    /** Downloads the files that are not cached, and shows the progress. */
    public static Path fetch(CommandSpec command, HubData data, DataPart part) throws IOException {
        try (DownloadProgress progress = new DownloadProgress(command)) {
            return new HubDatasets(HubSettings.ofProcess(), progress).fetch(data, part);
        } catch (HubException e) {
            throw failure(data, e);
        }
    }

    /** States the size of data that a node will download. Only an unusable layout is an error, because the node has its own token and network. */
    public static void describe(CommandSpec command, HubDataUse use) throws IOException {
        try (DownloadProgress progress = new DownloadProgress(command)) {
            new HubDatasets(HubSettings.ofProcess(), progress).describe(use.data(), use.part());
        } catch (HubException e) {
            if (e.kind() == HubException.Kind.UNSUPPORTED) {
                throw failure(use.data(), e);
            }
            command.commandLine().getErr().println("not checked: " + use.data() + ": " + e.getMessage());
        }
    }

    private static CommandFailure failure(HubData data, HubException e) {
        return new CommandFailure(HubArguments.exitCode(e), data + ": " + e.getMessage(), e);
    }
}

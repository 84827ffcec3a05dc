package org.steelworks.ops.cli.console;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.steelworks.checkpoint.huggingface.AdaptedModel;
import org.steelworks.checkpoint.huggingface.PeftConfig;
import org.steelworks.core.hub.HubException;
import org.steelworks.core.hub.HubName;
import org.steelworks.core.hub.HubPart;
import org.steelworks.core.hub.HubReference;
import org.steelworks.core.hub.StepName;
import org.steelworks.ops.remote.hub.Hub;
import org.steelworks.ops.remote.hub.HubProgress;
import org.steelworks.ops.remote.hub.HubSettings;
import org.steelworks.ops.remote.hub.RecordedModels;
import picocli.CommandLine;
import picocli.CommandLine.ExecutionException;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/**
 * Resolves command-line arguments that may be Hugging Face Hub names. Once the whole command line has been validated, a
 * {@link Path} argument with one of these converters is downloaded and replaced by its cache folder. Commands therefore
 * receive only local paths.
 */
public final class HubArguments {
    public static final String MODEL_HELP =
            "Model folder, checkpoint, run folder, RUN@STEP or Hugging Face Hub name (owner/name[@revision]).";
    public static final String TOKENIZER_HELP = "Tokenizer folder or Hugging Face Hub name.";

    /**
     * The option that overrides an adapter's base model. If it is given, the adapter's recorded base model is not
     * downloaded.
     */
    public static final String BASE_OPTION = "--base";

    /** Marks an argument that names a whole model. */
    public static final class Model implements ITypeConverter<Path> {
        @Override
        public Path convert(String text) {
            return Path.of(text);
        }
    }

    /** Marks an argument that names a tokenizer. */
    public static final class Tokenizer implements ITypeConverter<Path> {
        @Override
        public Path convert(String text) {
            return Path.of(text);
        }
    }

    private HubArguments() {}

    /** Downloads the models and tokenizers that the arguments name, then runs the command. */
    public static int execute(ParseResult parsed) {
        Integer help = CommandLine.executeHelpRequest(parsed);
        if (help != null) {
            return help;
        }
        for (ParseResult command = parsed; command != null; command = command.subcommand()) {
            CommandSpec spec = command.commandSpec();
            try {
                command.matchedArgs().stream().distinct().forEach(argument -> replace(spec, argument));
            } catch (RuntimeException e) {
                throw new ExecutionException(spec.commandLine(), e.getMessage(), e);
            }
        }
        return new CommandLine.RunLast().execute(parsed);
    }

    private static void replace(CommandSpec command, ArgSpec argument) {
        for (ITypeConverter<?> converter : argument.converters()) {
            if (converter instanceof Model || converter instanceof Tokenizer) {
                HubPart part = converter instanceof Model ? HubPart.MODEL : HubPart.TOKENIZER;
                if (argument.isMultiValue()) {
                    List<Path> paths = argument.getValue();
                    paths.replaceAll(path -> resolveToLocal(command, path, part));
                } else {
                    argument.setValue(resolveToLocal(command, argument.getValue(), part));
                }
            }
        }
    }

    /**
     * Resolves an argument to a local path, and downloads it into the cache if it is a hub name. Also downloads an
     * adapter's base.
     */
    public static Path resolveToLocal(CommandSpec command, Path path, HubPart part) {
        Optional<HubName> name = HubName.parseUnlessLocal(path.toString(), Path.of(""));
        if (part != HubPart.MODEL) {
            return name.isEmpty() ? StepName.folderOf(path) : fetch(command, name.get(), part);
        }
        Path folder = name.isEmpty()
                ? StepArguments.resolveToLocal(command, path)
                : fetch(command, name.get(), hub -> hub.fetchModelOrAdapter(name.get()));
        ArgSpec baseOption = command.findOption(BASE_OPTION);
        if (baseOption != null && baseOption.getValue() != null) {
            return folder;
        }
        RecordedModels.missingBase(folder).ifPresent(base -> fetch(command, base, part));
        if (PeftConfig.isIn(folder)) {
            try {
                PeftConfig.read(folder).baseOnHub().ifPresent(base -> fetch(command, base, part));
            } catch (CommandFailure e) {
                throw new CommandFailure(
                        e.exitCode(),
                        AdaptedModel.unusableBaseMessage(
                                path.toString(), e.getMessage(), PeftConfig.BASE_OVERRIDE_HINT),
                        e);
            } catch (IOException e) {
                throw new UncheckedIOException(e.getMessage(), e);
            }
        }
        return folder;
    }

    /** Returns the argument as a hub name, or empty if it is a path, even one that does not exist yet. */
    public static Optional<HubName> asHubName(Path path) {
        return HubName.parseUnlessLocal(path.toString(), Path.of("")).filter(name -> {
            try {
                new Hub(HubSettings.ofProcess(), HubProgress.NONE)
                        .pin(new HubReference("--model", name, HubPart.CONFIG));
                return true;
            } catch (HubException e) {
                return !e.mayBePath(name);
            }
        });
    }

    /**
     * Downloads the files that are not cached, and shows the progress.
     *
     * @throws CommandFailure with the cause and a remedy
     */
    public static Path fetch(CommandSpec command, HubName name, HubPart part) {
        return fetch(command, name, hub -> hub.fetch(name, part));
    }

    private interface Download {
        Path from(Hub hub) throws HubException;
    }

    private static Path fetch(CommandSpec command, HubName name, Download download) {
        try (DownloadProgress progress = new DownloadProgress(command)) {
            return download.from(new Hub(HubSettings.ofProcess(), progress));
        } catch (HubException e) {

            String folder = e.mayBePath(name) ? "there is no such folder, and " : "";
            throw new CommandFailure(exitCode(e), name + ": " + folder + e.getMessage(), e);
        }
    }

    static int exitCode(HubException e) {
        return switch (e.kind()) {
            case NOT_FOUND -> CommandFailure.NOT_FOUND;
            case DENIED -> CommandFailure.UNAUTHORISED;
            case UNSUPPORTED -> CommandFailure.USAGE;
            case FAILED -> CommandFailure.FAILED;
        };
    }
}

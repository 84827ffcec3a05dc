package org.steelworks.ops.cli.model;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.steelworks.checkpoint.edit.LayerSelection;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.cli.console.HubArguments;
import org.steelworks.ops.run.export.ModelEdits;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/** The options with which {@code steel export} changes a model. */
final class EditOptions {
    static final List<String> NAMES =
            List.of("--layers", "--average-with", "--average-last", "--add-tokens", "--add-special-tokens");

    @Option(
            names = "--layers",
            paramLabel = "LIST",
            converter = Layers.class,
            description = "Keep only these layers, counted from 0, such as 0-9,20-29.")
    private LayerSelection layers;

    @Option(
            names = "--average-with",
            paramLabel = "MODEL",
            converter = HubArguments.Model.class,
            description = "Export the mean of the weights with this model; may be repeated.")
    private List<Path> averageWith = new ArrayList<>();

    @Option(
            names = "--average-last",
            paramLabel = "N",
            description = "Export the mean of a run's last N checkpoints, up to the named step if there is one.")
    private Integer averageLast;

    @Option(
            names = "--add-tokens",
            paramLabel = "FILE",
            description = "Add a token for each line of this text file. Its rows start as the mean of the rows of its"
                    + " earlier pieces.")
    private Path tokens;

    @Option(
            names = "--add-special-tokens",
            paramLabel = "FILE",
            description = "Like --add-tokens, for special tokens such as the markers of a chat template.")
    private Path specialTokens;

    /** Refuses a malformed list before any model is downloaded. */
    static final class Layers implements ITypeConverter<LayerSelection> {
        @Override
        public LayerSelection convert(String text) {
            try {
                return LayerSelection.parse(text);
            } catch (IllegalArgumentException e) {
                throw new TypeConversionException(e.getMessage());
            }
        }
    }

    ModelEdits edits(ModelArgument model) {
        if (averageLast != null && averageLast < 1) {
            throw new CommandFailure(
                    CommandFailure.USAGE, "--average-last " + averageLast + ": give a number of checkpoints from 1");
        }
        return new ModelEdits(
                Optional.ofNullable(averageLast).map(count -> new ModelEdits.LastCheckpoints(count, model.typed())),
                averageWith,
                Optional.ofNullable(layers),
                Optional.ofNullable(tokens),
                Optional.ofNullable(specialTokens));
    }
}

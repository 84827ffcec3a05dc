package org.steelworks.ops.cli.model;

import java.nio.file.Path;
import org.steelworks.ops.cli.console.HubArguments;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** The one model of a command, given as a parameter or with {@code --model}. */
final class ModelArgument {
    @Parameters(
            index = "0",
            arity = "0..1",
            paramLabel = "MODEL",
            converter = HubArguments.Model.class,
            description = HubArguments.MODEL_HELP)
    private Path parameter;

    @Option(
            names = "--model",
            paramLabel = "MODEL",
            converter = HubArguments.Model.class,
            description = "Same as the parameter MODEL.")
    private Path option;

    @Spec(Spec.Target.MIXEE)
    private CommandSpec command;

    boolean isGiven() {
        return parameter != null || option != null;
    }

    /** @throws ParameterException unless exactly one of the two forms was used */
    Path path() {
        if ((parameter == null) == (option == null)) {
            throw new ParameterException(
                    command.commandLine(),
                    "name one model, as in " + command.qualifiedName() + " MODEL or " + command.qualifiedName()
                            + " --model MODEL");
        }
        return parameter != null ? parameter : option;
    }

    /** The model as it was typed, before a hub name or {@code RUN@STEP} was replaced by a folder. */
    Path typed() {
        ArgSpec argument = option == null ? command.positionalParameters().get(0) : command.findOption("--model");
        return Path.of(argument.stringValues().get(0));
    }
}

package org.steelworks.ops.cli;

import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Optional;
import org.steelworks.ops.cli.cluster.VersionCommand;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.cli.console.FailureMessage;
import org.steelworks.ops.cli.console.HubArguments;
import org.steelworks.ops.cli.console.Invocation;
import org.steelworks.ops.cli.console.S3Arguments;
import org.steelworks.ops.cli.console.Streams;
import org.steelworks.ops.jobs.prepare.LocalPrepare;
import org.steelworks.ops.node.process.ProcessLimits;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ScopeType;
import picocli.CommandLine.Spec;
import picocli.CommandLine.UnmatchedArgumentException;

/** The {@code steel} command: one subcommand per class. Data go to standard output, all else to standard error. */
@Command(
        name = "steel",
        mixinStandardHelpOptions = true,
        versionProvider = VersionCommand.Provider.class,
        description = "Fault-tolerant, deterministic training, fine-tuning, evaluation and inference for small"
                + " language models.",
        synopsisSubcommandLabel = "COMMAND",
        footer = {
            "",
            "steel test runs the project's quick tests; steel test --help lists the larger tiers.",
            "A model or tokenizer can be a Hugging Face Hub name, owner/name[@revision]. It is downloaded"
                    + " once, into the huggingface_hub cache. HF_HOME, HF_ENDPOINT, HF_TOKEN and HF_HUB_OFFLINE"
                    + " apply.",
            "steel help COMMAND describes a command and its options.",
            "Exit codes: 0 done, 1 failed, 2 usage or recipe, 3 cluster unreachable, 4 not found, 5 unauthorised,"
                    + " 130 interrupted."
        })
public final class SteelMain implements Runnable, Invocation {
    private final Streams streams;

    @Spec
    private CommandSpec spec;

    @Option(names = "--debug", scope = ScopeType.INHERIT, description = "Print stack traces of failures.")
    private boolean debug;

    @Option(
            names = {"-q", "--quiet"},
            scope = ScopeType.INHERIT,
            description = "Do not print progress.")
    private boolean quiet;

    /** The preprocessing runtime, which starts in the background during option parsing. Null if not started early. */
    private final LocalPrepare preprocessingRuntime;

    private SteelMain(Streams streams, LocalPrepare preprocessingRuntime) {
        this.streams = streams;
        this.preprocessingRuntime = preprocessingRuntime;
    }

    public static void main(String[] arguments) {
        String refusal = ProcessLimits.refusal();
        if (!refusal.isEmpty()) {
            System.err.println("steel: " + refusal);
            System.exit(CommandFailure.FAILED);
        }
        boolean debug = Arrays.asList(arguments).contains("--debug");
        // must be set before the first logger is created
        System.setProperty("steel.log.frames", debug ? "full" : "0");
        System.setProperty("steel.log.throwables", Boolean.toString(debug));
        LocalPrepare preprocessingRuntime = Subcommands.runsPreprocessing(arguments) ? LocalPrepare.start() : null;
        System.exit(execute(new SteelMain(Streams.ofProcess(), preprocessingRuntime), arguments));
    }

    static int execute(Streams streams, String... arguments) {
        return execute(new SteelMain(streams, null), arguments);
    }

    private static int execute(SteelMain main, String... arguments) {
        CommandLine commandLine = commandLine(main, arguments);
        int exitCode = executeReportingErrors(commandLine, arguments);
        main.streams.out().flush();
        main.streams.err().flush();
        return exitCode;
    }

    /** Returns the command line that would parse and run these arguments. */
    static CommandLine commandLine(Streams streams, String... arguments) {
        return commandLine(new SteelMain(streams, null), arguments);
    }

    private static CommandLine commandLine(SteelMain main, String... arguments) {
        Streams streams = main.streams;
        CommandLine commandLine = new CommandLine(main);
        Subcommands.addTo(commandLine, arguments);
        commandLine.setOut(streams.out()).setErr(streams.err());
        commandLine.setCaseInsensitiveEnumValuesAllowed(true);
        commandLine.registerConverter(Path.class, S3Arguments::localPath);
        commandLine.setUsageHelpAutoWidth(true);
        commandLine.setExecutionStrategy(HubArguments::execute);
        commandLine.setExecutionExceptionHandler((failure, command, parsed) -> report(failure, command));
        commandLine.setParameterExceptionHandler(SteelMain::reportUsage);
        CommandGroups.showOverview(commandLine);
        for (CommandLine subcommand : commandLine.getSubcommands().values()) {
            new TerminalHelp.Renderer().installIn(subcommand);
        }
        return commandLine;
    }

    /** Runs the command and reports errors such as OutOfMemoryError, which picocli does not pass to its handlers. */
    private static int executeReportingErrors(CommandLine commandLine, String... arguments) {
        try {
            return commandLine.execute(arguments);
        } catch (OutOfMemoryError | LinkageError e) {
            return report(e, commandLine);
        }
    }

    @Override
    public Streams streams() {
        return streams;
    }

    @Override
    public boolean quiet() {
        return quiet;
    }

    @Override
    public LocalPrepare preprocessing() {
        return (preprocessingRuntime == null ? LocalPrepare.start() : preprocessingRuntime).awaitLoggers();
    }

    private static SteelMain main(CommandSpec spec) {
        return (SteelMain) spec.root().userObject();
    }

    private static int report(Throwable failure, CommandLine command) {
        FailureMessage message = FailureMessage.of(failure);
        PrintWriter err = command.getErr();
        err.println(command.getColorScheme().errorText("steel: " + message.text()));
        if (main(command.getCommandSpec()).debug) {
            failure.printStackTrace(err);
        }
        return message.exitCode();
    }

    private static int reportUsage(ParameterException failure, String[] arguments) {
        CommandLine command = failure.getCommandLine();
        PrintWriter err = command.getErr();
        Optional<String> unknownCommand = unknownCommand(failure);
        err.println(command.getColorScheme().errorText("steel: " + unknownCommand.orElse(failure.getMessage())));
        if (unknownCommand.isEmpty()) {
            UnmatchedArgumentException.printSuggestions(failure, err);
        }
        err.println("Try '" + command.getCommandSpec().qualifiedName() + " --help'.");
        return CommandFailure.USAGE;
    }

    /** Describes an unmatched word that stands where only a subcommand can. */
    private static Optional<String> unknownCommand(ParameterException failure) {
        CommandLine command = failure.getCommandLine();
        if (failure instanceof UnmatchedArgumentException unmatched
                && !unmatched.isUnknownOption()
                && !command.getSubcommands().isEmpty()
                && command.getCommandSpec().positionalParameters().isEmpty()) {
            return unmatched.getUnmatched().stream().findFirst().map(name -> HelpCommand.unknownCommand(command, name));
        }
        return Optional.empty();
    }

    @Override
    public void run() {
        spec.commandLine().usage(spec.commandLine().getOut());
    }
}

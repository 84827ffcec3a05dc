package org.steelworks.ops.cli;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.steelworks.ops.cli.client.AcknowledgeCommand;
import org.steelworks.ops.cli.client.DeleteCommand;
import org.steelworks.ops.cli.client.DismissCommand;
import org.steelworks.ops.cli.client.DownloadCommand;
import org.steelworks.ops.cli.client.DrainCommand;
import org.steelworks.ops.cli.client.ExemptCommand;
import org.steelworks.ops.cli.client.JobCommand;
import org.steelworks.ops.cli.client.JobsCommand;
import org.steelworks.ops.cli.client.LogsCommand;
import org.steelworks.ops.cli.client.PriorityCommand;
import org.steelworks.ops.cli.client.ResumeCommand;
import org.steelworks.ops.cli.client.ScaleCommand;
import org.steelworks.ops.cli.client.StatusCommand;
import org.steelworks.ops.cli.client.StopCommand;
import org.steelworks.ops.cli.client.SubmitCommand;
import org.steelworks.ops.cli.client.TokenCommand;
import org.steelworks.ops.cli.client.UploadsCommand;
import org.steelworks.ops.cli.client.UsageCommand;
import org.steelworks.ops.cli.client.WaitCommand;
import org.steelworks.ops.cli.cluster.BackupCommand;
import org.steelworks.ops.cli.cluster.CertCommand;
import org.steelworks.ops.cli.cluster.DoctorCommand;
import org.steelworks.ops.cli.cluster.GpuCommand;
import org.steelworks.ops.cli.cluster.HostsCommand;
import org.steelworks.ops.cli.cluster.NodeCommand;
import org.steelworks.ops.cli.cluster.RestoreCommand;
import org.steelworks.ops.cli.cluster.SupportCommand;
import org.steelworks.ops.cli.cluster.UpCommand;
import org.steelworks.ops.cli.cluster.VersionCommand;
import org.steelworks.ops.cli.data.ConvertCommand;
import org.steelworks.ops.cli.data.DataCommand;
import org.steelworks.ops.cli.data.PackCommand;
import org.steelworks.ops.cli.data.PrepareCommand;
import org.steelworks.ops.cli.data.TokenizeCommand;
import org.steelworks.ops.cli.data.TokenizerCommand;
import org.steelworks.ops.cli.finetune.FinetuneCommand;
import org.steelworks.ops.cli.lab.BenchCommand;
import org.steelworks.ops.cli.lab.DrillCommand;
import org.steelworks.ops.cli.lab.LabCommand;
import org.steelworks.ops.cli.model.ChatCommand;
import org.steelworks.ops.cli.model.CheckCommand;
import org.steelworks.ops.cli.model.EvalCommand;
import org.steelworks.ops.cli.model.ExportCommand;
import org.steelworks.ops.cli.model.GenerateCommand;
import org.steelworks.ops.cli.model.LogitsCommand;
import org.steelworks.ops.cli.model.SampleCommand;
import org.steelworks.ops.cli.model.ServeCommand;
import org.steelworks.ops.cli.quickstart.QuickstartCommand;
import org.steelworks.ops.cli.recipe.ConfigCommand;
import org.steelworks.ops.cli.recipe.PlanCommand;
import org.steelworks.ops.cli.train.BlameCommand;
import org.steelworks.ops.cli.train.CheckpointCommand;
import org.steelworks.ops.cli.train.CompareCommand;
import org.steelworks.ops.cli.train.ContinueCommand;
import org.steelworks.ops.cli.train.ForkCommand;
import org.steelworks.ops.cli.train.LedgerCommand;
import org.steelworks.ops.cli.train.TrackCommand;
import org.steelworks.ops.cli.train.TrainCommand;
import picocli.AutoComplete.GenerateCompletion;
import picocli.CommandLine;

/** The subcommands of {@code steel}, in the order of the help text. */
final class Subcommands {
    private static final Map<String, Class<?>> CLASSES = classes();

    private static final List<Class<?>> DESCRIBE_OTHERS =
            List.of(HelpCommand.class, GenerateCompletion.class, ManualPages.class);

    private Subcommands() {}

    private static Map<String, Class<?>> classes() {
        Map<String, Class<?>> classes = new LinkedHashMap<>();
        classes.put("quickstart", QuickstartCommand.class);
        classes.put("finetune", FinetuneCommand.class);
        classes.put("doctor", DoctorCommand.class);
        classes.put("gpu", GpuCommand.class);
        classes.put("plan", PlanCommand.class);
        classes.put("prepare", PrepareCommand.class);
        classes.put("convert", ConvertCommand.class);
        classes.put("pack", PackCommand.class);
        classes.put("tokenize", TokenizeCommand.class);
        classes.put("tokenizer", TokenizerCommand.class);
        classes.put("data", DataCommand.class);
        classes.put("train", TrainCommand.class);
        classes.put("continue", ContinueCommand.class);
        classes.put("fork", ForkCommand.class);
        classes.put("blame", BlameCommand.class);
        classes.put("compare", CompareCommand.class);
        classes.put("track", TrackCommand.class);
        classes.put("bench", BenchCommand.class);
        classes.put("config", ConfigCommand.class);
        classes.put("generate", GenerateCommand.class);
        classes.put("sample", SampleCommand.class);
        classes.put("chat", ChatCommand.class);
        classes.put("serve", ServeCommand.class);
        classes.put("eval", EvalCommand.class);
        classes.put("export", ExportCommand.class);
        classes.put("check", CheckCommand.class);
        classes.put("logits", LogitsCommand.class);
        classes.put("checkpoint", CheckpointCommand.class);
        classes.put("ledger", LedgerCommand.class);
        classes.put("up", UpCommand.class);
        classes.put("node", NodeCommand.class);
        classes.put("cert", CertCommand.class);
        classes.put("lab", LabCommand.class);
        classes.put("drill", DrillCommand.class);
        classes.put("submit", SubmitCommand.class);
        classes.put("download", DownloadCommand.class);
        classes.put("uploads", UploadsCommand.class);
        classes.put("status", StatusCommand.class);
        classes.put("jobs", JobsCommand.class);
        classes.put("job", JobCommand.class);
        classes.put("logs", LogsCommand.class);
        classes.put("stop", StopCommand.class);
        classes.put("resume", ResumeCommand.class);
        classes.put("scale", ScaleCommand.class);
        classes.put("drain", DrainCommand.class);
        classes.put("dismiss", DismissCommand.class);
        classes.put("acknowledge", AcknowledgeCommand.class);
        classes.put("priority", PriorityCommand.class);
        classes.put("exempt", ExemptCommand.class);
        classes.put("wait", WaitCommand.class);
        classes.put("usage", UsageCommand.class);
        classes.put("delete", DeleteCommand.class);
        classes.put("token", TokenCommand.class);
        classes.put("hosts", HostsCommand.class);
        classes.put("backup", BackupCommand.class);
        classes.put("restore", RestoreCommand.class);
        classes.put("support", SupportCommand.class);
        classes.put("help", HelpCommand.class);
        classes.put("version", VersionCommand.class);
        classes.put("generate-completion", GenerateCompletion.class);
        classes.put("generate-man", ManualPages.class);
        return classes;
    }

    /**
     * Adds only the subcommand that the arguments name, because building all of them takes longer than running a short
     * command. Adds all subcommands if the name is missing or unknown, or if the command describes the others.
     */
    static void addTo(CommandLine line, String... arguments) {
        String commandName = name(arguments);
        Class<?> commandClass = CLASSES.get(commandName);
        if (commandClass != null && !DESCRIBE_OTHERS.contains(commandClass)) {
            add(line, commandName, commandClass);
        } else {
            CLASSES.forEach((name, each) -> add(line, name, each));
        }
    }

    /** picocli applies a command's model transformer only if the caller creates its command line. */
    private static void add(CommandLine line, String name, Class<?> commandClass) {
        line.addSubcommand(name, new CommandLine(commandClass, line.getFactory()));
    }

    /** Whether the command preprocesses or converts text in this process. */
    static boolean runsPreprocessing(String... arguments) {
        Class<?> commandClass = CLASSES.get(name(arguments));
        List<String> argumentList = List.of(arguments);
        return (commandClass == PrepareCommand.class || commandClass == ConvertCommand.class)
                && !argumentList.contains("--help")
                && !argumentList.contains("-h");
    }

    private static String name(String... arguments) {
        return Stream.of(arguments)
                .filter(argument -> !argument.startsWith("-"))
                .findFirst()
                .orElse("");
    }
}

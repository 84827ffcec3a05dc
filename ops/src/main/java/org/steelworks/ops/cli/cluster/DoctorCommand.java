package org.steelworks.ops.cli.cluster;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.steelworks.ops.admin.doctor.Finding;
import org.steelworks.ops.admin.doctor.GpuCheck;
import org.steelworks.ops.admin.doctor.JoinCheck;
import org.steelworks.ops.admin.doctor.MachineCheck;
import org.steelworks.ops.admin.join.EnrolmentOptions;
import org.steelworks.ops.admin.join.Invitation;
import org.steelworks.ops.admin.join.JoinBundle;
import org.steelworks.ops.admin.join.LocalSettings;
import org.steelworks.ops.cli.console.CommandFailure;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code steel doctor}: checks that this machine meets the requirements. */
@Command(
        name = "doctor",
        description = "Check this machine: Java, CPU cores, memory, disk, libtorch and ports.",
        mixinStandardHelpOptions = true,
        footer = {"", "Exits with code 1 if a requirement is not met."})
public final class DoctorCommand implements Callable<Integer> {
    private static final String DEFAULT_REPORT_FILE = "steel-gpu-report.json";

    private final List<Finding> found = new ArrayList<>();

    @Spec
    private CommandSpec spec;

    @Option(names = "--json", description = "Print JSON.")
    private boolean json;

    @Option(
            names = "--gpu",
            description = "Test the first NVIDIA GPU instead: compare all kernels and model families with the CPU,"
                    + " measure tokens per second, time each part of a step, and write a report.")
    private boolean gpu;

    @Option(
            names = "--report",
            paramLabel = "FILE",
            description = "With --gpu: file for the report (default: " + DEFAULT_REPORT_FILE + ").")
    private Path report;

    @Option(
            names = "--join",
            paramLabel = "BUNDLE",
            description = "Join file or invitation. Also check this machine's address, clock and ports, and its"
                    + " connection to the control node.")
    private Path joinFile;

    @Option(
            names = "--workers",
            paramLabel = "N",
            description = "With --join: planned number of worker processes (default: as for steel node --join).")
    private Integer workers;

    @Option(names = "--config", paramLabel = "F", description = "With --join: the node's additional settings (HOCON).")
    private Path configFile;

    @Option(
            names = "--bind",
            paramLabel = "ADDRESS",
            description = "With --join: local address that the node will listen on.")
    private String bind;

    @Option(
            names = "--dir",
            paramLabel = "D",
            description = "With an invitation: the node's folder, which may hold its enrolment (default: steel-NAME).")
    private Path dir;

    @Mixin
    private InvitationOptions invitationOptions;

    @Override
    public Integer call() throws IOException {
        if (joinFile == null && workers != null) {
            throw new CommandFailure(CommandFailure.USAGE, "--workers requires --join BUNDLE");
        }
        if (joinFile == null && configFile != null) {
            throw new CommandFailure(CommandFailure.USAGE, "--config requires --join BUNDLE");
        }
        if (joinFile == null && bind != null) {
            throw new CommandFailure(CommandFailure.USAGE, "--bind requires --join BUNDLE");
        }
        if (workers != null) {
            CommandFailure.checkRange("--workers", workers, 0, 1022);
        }
        if (gpu ? joinFile != null : report != null) {
            throw new CommandFailure(
                    CommandFailure.USAGE, gpu ? "give --gpu or --join, not both" : "--report requires --gpu");
        }
        Optional<Invitation> invitation = joinFile == null ? Optional.empty() : Invitation.read(joinFile);
        if (invitation.isPresent()) {
            checkInvitation(invitation.get()).forEach(this::found);
        } else {
            invitationOptions.requireNone();
            if (gpu) {
                checkGpu();
            } else {
                (joinFile == null ? MachineCheck.all() : checkJoinFile(JoinBundle.read(joinFile))).forEach(this::found);
            }
        }
        if (json) {
            ArrayNode list = JsonNodeFactory.instance.arrayNode();
            found.forEach(finding -> list.add(finding.json()));
            spec.commandLine().getOut().println(list.toPrettyString());
        }
        boolean missing = found.stream().anyMatch(finding -> finding.state() == Finding.State.MISSING);
        return missing ? CommandFailure.FAILED : 0;
    }

    private void found(Finding finding) {
        found.add(finding);
        if (!json) {
            PrintWriter out = spec.commandLine().getOut();
            String state = finding.state().name().toLowerCase(Locale.ROOT);
            out.println(String.format(Locale.ROOT, "%-8s %-14s %s", state, finding.label(), finding.description()));
            if (!finding.advice().isEmpty()) {
                out.println(" ".repeat(24) + finding.advice());
            }
            out.flush();
        }
    }

    private void checkGpu() throws IOException {
        Path file = report == null ? Path.of(DEFAULT_REPORT_FILE) : report;
        // open the file first, so that a wrong path is reported before the slow checks
        try (Writer out = Files.newBufferedWriter(file)) {
            out.write(GpuCheck.run(this::found).toPrettyString() + "\n");
        }
        spec.commandLine().getErr().println("Wrote the report to " + file);
    }

    private List<Finding> checkInvitation(Invitation invitation) throws IOException {
        LocalSettings local = NodeCommand.localSettings(configFile, bind);
        EnrolmentOptions applicant = invitationOptions.applicant(dir, local.bind());
        int workerCount = invitation.terms().roles().contains("gpu") ? NodeCommand.workerCount(workers) : 0;
        List<Finding> findings = new ArrayList<>(MachineCheck.worker());
        findings.addAll(JoinCheck.of(invitation, applicant, workerCount, local, Clock.systemUTC()));
        return findings;
    }

    private List<Finding> checkJoinFile(JoinBundle file) throws IOException {
        LocalSettings local = NodeCommand.localSettings(configFile, bind);
        boolean isControlNode = file.roles().contains("control");
        int workerCount = file.roles().contains("gpu") ? NodeCommand.workerCount(workers) : 0;
        List<Finding> findings = new ArrayList<>(isControlNode ? MachineCheck.all() : MachineCheck.worker());
        findings.addAll(JoinCheck.of(file, workerCount, local, Clock.systemUTC()));
        return findings;
    }
}

package org.steelworks.ops.node.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.io.ChildProcess;
import org.steelworks.core.io.Disk;
import org.steelworks.gpu.plan.GpuBudget;
import org.steelworks.ops.platform.machine.CompilerDirectives;
import org.steelworks.ops.platform.machine.CudaDevices;
import org.steelworks.ops.platform.machine.OomScore;
import org.steelworks.ops.platform.machine.SocketBinding;
import org.steelworks.ops.platform.machine.WorkerJvm;

/**
 * The command line of one worker process.
 *
 * @param prefix the words that bind the process to CPUs. The program that they name replaces itself with the JVM
 * @param arguments the command, starting with the Java binary
 * @param environment the variables to set in addition to the node's
 * @param log the file that receives the output
 */
record WorkerCommand(List<String> prefix, List<String> arguments, Map<String, String> environment, Path log) {
    /** A log above this size is rotated before the next start. One older log is kept. */
    private static final long MAX_LOG_BYTES = 16L << 20;

    WorkerCommand {
        prefix = List.copyOf(prefix);
        arguments = List.copyOf(arguments);
        environment = Map.copyOf(environment);
    }

    /**
     * Builds the command.
     *
     * @param nodeActor the serialized path of the actor that the process reports to
     * @param stream the id of the Aeron stream on which the process receives frames
     */
    static WorkerCommand of(WorkerSettings settings, WorkerId worker, long incarnation, int stream, String nodeActor) {
        int slot = worker.slot();
        Path log = settings.log(slot);
        List<String> flags = new ArrayList<>(settings.jvmFlags());
        // Otherwise an OutOfMemoryError would kill only one thread, and the others would wait for it.
        flags.add("-XX:+ExitOnOutOfMemoryError");
        // Escape percent signs, which the JVM reads as placeholders.
        flags.add("-XX:ErrorFile="
                + log.resolveSibling("worker-" + slot + "-crash.log").toString().replace("%", "%%"));
        List<String> arguments = WorkerJvm.command(settings.heapMb(), settings.directMb(), flags, settings.mainClass());
        arguments.addAll(List.of("--node-actor", nodeActor));
        arguments.addAll(List.of("--worker", worker.toString()));
        arguments.addAll(List.of("--incarnation", Long.toString(incarnation)));
        arguments.addAll(List.of("--aeron", settings.aeronDir().toString()));
        arguments.addAll(List.of("--machine", settings.machine()));
        arguments.addAll(List.of("--stream", Integer.toString(stream)));
        arguments.addAll(List.of("--udp", settings.udpHosts().get(slot)));
        arguments.addAll(List.of("--threads", Integer.toString(settings.threads())));
        Map<String, String> environment = new HashMap<>(WorkerJvm.environment(settings.threads()));
        CudaDevices devices = CudaDevices.detect();
        environment.putAll(devices.environment(slot));
        if (devices.anyUsable()) {
            environment.put(
                    GpuBudget.WORKERS_VARIABLE,
                    Integer.toString(
                            devices.slotsOnDeviceOf(slot, settings.udpHosts().size())));
        }
        List<String> prefix =
                SocketBinding.commandPrefix(devices, slot, settings.udpHosts().size(), settings.threads());
        return new WorkerCommand(prefix, arguments, environment, log);
    }

    /** Rotates the log if it is too large, and returns the offset at which the next process's output begins. */
    long prepareLog() throws IOException {
        if (Files.exists(log) && Files.size(log) > MAX_LOG_BYTES) {
            Files.move(log, log.resolveSibling(log.getFileName() + ".1"), StandardCopyOption.REPLACE_EXISTING);
        }
        return Files.exists(log) ? Files.size(log) : 0;
    }

    /** Starts the process; its standard input stays open until this process ends or closes it. */
    ChildProcess start() throws IOException {
        Disk.createFolders(log.getParent());
        List<String> command = new ArrayList<>(arguments);
        command.addAll(1, CompilerDirectives.flags(log.resolveSibling("." + log.getFileName() + ".compiler")));
        command.addAll(0, prefix);
        ProcessBuilder builder = new ProcessBuilder(command);
        builder.environment().putAll(environment);
        builder.redirectErrorStream(true);
        builder.redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()));
        ChildProcess process = ChildProcess.start(builder);
        OomScore.raise(process.pid());
        return process;
    }
}

package org.steelworks.ops.jobs.eval;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.steelworks.core.io.ChildProcess;
import org.steelworks.core.io.Daemons;
import org.steelworks.core.io.Disk;
import org.steelworks.core.io.NodeTokens;
import org.steelworks.ops.platform.machine.CudaDevices;
import org.steelworks.ops.platform.machine.WorkerJvm;

/**
 * A child process that runs {@link EvalMain} and exits with this process. It is killed if it hangs. Writing to it may block
 * briefly.
 */
final class EvalProcess {
    /** The time without progress after which a process counts as hung. It is that of a worker whose device spins. */
    static final Duration SILENCE_LIMIT = Duration.ofMinutes(5);

    private static final String HUNG = "its process hung and was killed";

    private final ChildProcess process;

    private final OutputStream stdin;
    private final AtomicLong silentIntervals = new AtomicLong();
    private volatile boolean isHung;

    private EvalProcess(ChildProcess process) {
        this.process = process;
        this.stdin = process.stdin();
    }

    /**
     * Starts the process. Both callbacks run on a dedicated thread.
     *
     * @param slot the worker slot whose GPU it uses
     * @param withoutAccessTokens whether to remove the node's access tokens from its environment, so that a reward command run
     *     during verification cannot inherit them
     * @param log the file for its standard error
     * @param onLine receives each output line
     * @param onExit receives the exit reason
     */
    static EvalProcess start(
            EvalMain.Begin begin,
            int slot,
            boolean withoutAccessTokens,
            Path log,
            Duration silenceLimit,
            Consumer<String> onLine,
            Consumer<String> onExit)
            throws IOException {
        List<String> command = WorkerJvm.command(
                WorkerJvm.modelHeapMb(),
                WorkerJvm.machineMb(),
                List.of("-Dsteel.log.level=WARN"),
                EvalMain.class.getName());
        Disk.createFolders(log.getParent());
        ProcessBuilder builder = new ProcessBuilder(command);
        builder.environment().putAll(WorkerJvm.environment(begin.threads()));
        builder.environment().putAll(CudaDevices.detect().environment(slot));
        if (withoutAccessTokens) {
            NodeTokens.removeFrom(builder.environment());
        }
        builder.redirectError(ProcessBuilder.Redirect.appendTo(log.toFile()));
        EvalProcess started = new EvalProcess(ChildProcess.start(builder));
        Daemons.start("steel-evaluation", () -> started.readStdout(log, onLine, onExit));
        Daemons.start("steel-evaluation-watch", () -> started.killWhenSilent(silenceLimit));
        started.send(EvalMain.line(begin));
        return started;
    }

    private void readStdout(Path log, Consumer<String> onLine, Consumer<String> onExit) {
        try (BufferedReader lines =
                new BufferedReader(new InputStreamReader(process.stdout(), StandardCharsets.UTF_8))) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                silentIntervals.set(0);
                if (!line.equals(EvalMain.ALIVE)) {
                    onLine.accept(line);
                }
            }
            onExit.accept((isHung ? HUNG : "its process ended with code " + process.waitFor()) + ", see " + log);
        } catch (IOException e) {
            process.kill();
            onExit.accept(
                    isHung ? HUNG + ", see " + log : "the output of its process cannot be read: " + e.getMessage());
        }
    }

    /** Counts intervals instead of reading a clock, so that a pause of the whole machine kills nothing. */
    private void killWhenSilent(Duration limit) {
        while (process.isAlive()) {
            LockSupport.parkNanos(EvalMain.ALIVE_INTERVAL.toNanos());
            if (silentIntervals.incrementAndGet() > limit.dividedBy(EvalMain.ALIVE_INTERVAL)) {
                isHung = true;
                process.kill();
            }
        }
    }

    /** Sends a line. If the process has exited, the line is dropped and the exit callback reports the failure. */
    void send(String line) {
        try {
            stdin.write((line + "\n").getBytes(StandardCharsets.UTF_8));
            stdin.flush();
        } catch (IOException e) {
            process.kill();
        }
    }

    void kill() {
        process.kill();
    }
}

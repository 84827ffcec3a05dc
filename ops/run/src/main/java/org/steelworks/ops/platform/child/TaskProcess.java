package org.steelworks.ops.platform.child;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.core.io.ChildProcess;
import org.steelworks.core.io.Daemons;
import org.steelworks.core.io.SystemMemory;
import org.steelworks.ops.platform.machine.OomScore;
import org.steelworks.ops.platform.machine.WorkerJvm;

/** A child JVM that runs one task at a time. The thread that waits for the task also watches the child's memory. */
final class TaskProcess {
    static final long POLL_MS = 50;

    private static final Logger LOG = LoggerFactory.getLogger(TaskProcess.class);
    private static final int STACK_MB = 2;
    /** The exit code of {@code -XX:+ExitOnOutOfMemoryError}. */
    private static final int HEAP_EXHAUSTED = 3;
    /** A process that has grown beyond this exits after its task, to free the memory. */
    private static final int MAX_REUSABLE_MB = 512;
    /**
     * The young generation size for preprocessing units. Their operators allocate on many threads, and each GC pauses
     * all of them.
     */
    private static final int UNIT_YOUNG_MB = 128;

    private final ChildProcess child;
    private final TaskSettings limits;
    private final long maxReusableMb;
    private final TaskCodec codec = new TaskCodec();
    private final BlockingQueue<TaskMessage> messages = new ArrayBlockingQueue<>(16);
    private volatile boolean killed;
    /**
     * Set once the child has printed a warning. It is then not reused, so that its output cannot appear in the error
     * message of another user's task.
     */
    private volatile boolean warned;

    private boolean busy;

    TaskProcess(TaskSettings limits, ChildTask.Kind kind) throws IOException {
        this.limits = limits;
        boolean runsUnits = kind == ChildTask.Kind.UNIT;
        // Allow a large process to be reused, because the next unit needs the same loaded models.
        this.maxReusableMb = runsUnits ? limits.memoryMb() * 3 / 4 : Math.min(MAX_REUSABLE_MB, limits.memoryMb() / 2);
        List<String> flags = new ArrayList<>(List.of(
                "-Xms32m",
                "-Xss" + STACK_MB + "m",
                "-XX:+ExitOnOutOfMemoryError",
                "-XX:-UsePerfData",
                "-Dsteel.log.format=text",
                "-Dsteel.log.level=WARN"));
        for (String name : List.of("java.io.tmpdir", "file.encoding")) {
            flags.add("-D" + name + "=" + System.getProperty(name));
        }
        if (runsUnits) {
            long youngMb = Math.min(UNIT_YOUNG_MB, limits.memoryMb() / 16);
            flags.addAll(List.of("-Xmn" + youngMb + "m", "-Xms" + 2 * youngMb + "m"));
        }
        if (kind == ChildTask.Kind.REQUEST) {
            // Delay C2 JIT compilation, which would compete with short requests for a core. Long requests, such as
            // hashing shards, still reach it.
            flags.addAll(List.of(
                    "-XX:Tier4InvocationThreshold=500000",
                    "-XX:Tier4MinInvocationThreshold=60000",
                    "-XX:Tier4CompileThreshold=1500000",
                    "-XX:Tier4BackEdgeThreshold=4000000"));
        }
        int heapMb = (int) Math.min(Integer.MAX_VALUE, limits.memoryMb());
        child = ChildProcess.start(
                new ProcessBuilder(WorkerJvm.command(heapMb, limits.memoryMb(), flags, TaskMain.class.getName())),
                this::log);
        OomScore.raise(child.pid());
        Daemons.start("steel-task-messages", this::listen);
        send(new HashMap<>(System.getProperties()));
    }

    /** Tells the child to load the code that most tasks need. Does not wait. */
    void warmUp() {
        send(new WarmUp());
    }

    private void log(String line) {
        // the JVM announces options that it takes from the environment
        if (!line.contains("Picked up ")) {
            warned = true;
            LOG.warn("task process: {}", line);
        }
    }

    private void send(Object message) {
        try {
            codec.write(child.stdin(), message);
        } catch (IOException e) {
            // the reader thread then sees the end of the child's output, and reports the failure with the exit code
            child.kill();
        }
    }

    private void listen() {
        TaskCodec reader = new TaskCodec();
        try (InputStream in = child.stdout()) {
            while (!killed) {
                deliver((TaskMessage) reader.read(in));
            }
        } catch (IOException e) {
            LOG.debug("the output of task process {} ended", child.pid(), e);
        } catch (RuntimeException e) {
            LOG.error("a message of task process {} cannot be read", child.pid(), e);
        } finally {
            deliver(TaskMessage.Abort.EXITED);
        }
    }

    private void deliver(TaskMessage message) {
        try {
            boolean enqueued = false;
            while (!enqueued && !killed) {
                enqueued = messages.offer(message, POLL_MS, TimeUnit.MILLISECONDS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    <R> R run(ChildTask<R> task, TaskListener listener) throws IOException {
        if (busy) {
            throw new TaskAborted(task.activity() + " failed because its process was stopped: try again");
        }
        busy = true;
        try {
            return await(task, listener);
        } catch (InterruptedException e) {
            throw ChildTasks.interrupted(task);
        } finally {
            if (busy) {
                kill();
            }
        }
    }

    @SuppressWarnings("unchecked")
    private <R> R await(ChildTask<R> task, TaskListener listener) throws IOException, InterruptedException {
        String activity = task.activity();
        send(task);
        while (true) {
            TaskMessage message = messages.poll(POLL_MS, TimeUnit.MILLISECONDS);
            if (message instanceof TaskMessage.Result result) {
                busy = false;
                return (R) result.value();
            } else if (message instanceof TaskMessage.Failure failure) {
                busy = false;
                if (failure.thrown() instanceof IOException checked) {
                    throw checked;
                }
                throw (RuntimeException) failure.thrown();
            } else if (message instanceof TaskMessage.Abort abort) {
                throw new TaskAborted(activity + " " + explain(abort));
            } else if (message instanceof TaskMessage.Activity next) {
                activity = next.text();
            } else if (message instanceof TaskMessage.Progress progress) {
                listener.progress(progress.reason());
            } else if (message instanceof TaskMessage.PartialResult part) {
                listener.onPartialResult(part.value());
            } else if (message instanceof TaskMessage.Note note) {
                LOG.info("{}", note.sentence());
            }
            if (task.killable()) {
                ChildTasks.checkNotCancelled(task, listener);
            }
            if (usedMb() > limits.memoryMb()) {
                throw new TaskAborted(activity + " " + explain(TaskMessage.Abort.MEMORY));
            }
        }
    }

    private String explain(TaskMessage.Abort abort) throws IOException {
        return switch (abort) {
            case MEMORY ->
                "needs more than the memory limit of " + limits.memoryMb() + " MiB: check the input, or raise "
                        + limits.section() + ".memory on the control node";
            case STACK -> "needs more than the stack limit of " + STACK_MB + " MiB: reduce the nesting of the input";
            case RESULT_SIZE -> "gives a result above the limit of " + TaskCodec.MAX_MB + " MiB: use a smaller input";
            case EXITED -> {
                int code = child.withDeadline(Duration.ofSeconds(5)).waitFor();
                String tail = child.stderrTail();
                yield code == HEAP_EXHAUSTED
                        ? explain(TaskMessage.Abort.MEMORY)
                        : "failed because its process exited with code " + code
                                + (tail.isEmpty() ? "" : " (" + tail + ")")
                                + ": check the control node's log and free memory, then try again";
            }
        };
    }

    /** Heap and native memory. Mapped files do not count, because the kernel can drop their pages. */
    private long usedMb() {
        String status = readProcFile("status");
        return (SystemMemory.procEntry(status, "RssAnon") + SystemMemory.procEntry(status, "VmSwap")) >> 20;
    }

    private String readProcFile(String file) {
        try {
            return Files.readString(Path.of("/proc", Long.toString(child.pid()), file), StandardCharsets.ISO_8859_1);
        } catch (IOException exited) {
            return "";
        }
    }

    /**
     * Returns whether the process can run another task. It cannot once libtorch is loaded, because process-wide state
     * such as the thread count would leak into the next task.
     */
    boolean isReusable() {
        return !busy
                && !warned
                && child.isAlive()
                && usedMb() < maxReusableMb
                && !readProcFile("maps").contains("libtorch");
    }

    /** Returns when the process has exited, so that it writes no more files. */
    void kill() {
        killed = true;
        child.kill();
        child.onExit().join();
    }
}

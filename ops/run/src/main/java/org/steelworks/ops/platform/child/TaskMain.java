package org.steelworks.ops.platform.child;

import com.esotericsoftware.kryo.KryoException;
import com.esotericsoftware.kryo.io.KryoBufferOverflowException;
import java.io.BufferedOutputStream;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import org.steelworks.core.io.ChildProcess;
import org.steelworks.core.io.Daemons;
import org.steelworks.core.io.Futures;
import org.steelworks.core.reason.Reason;
import sun.misc.Signal;

/**
 * The child's side of {@link TaskProcess}. It reads the parent's system properties and then tasks from standard input. It exits when
 * that stream ends, so it never outlives its parent.
 */
public final class TaskMain implements TaskProgress {
    private final BlockingQueue<ChildTask<?>> tasks = new ArrayBlockingQueue<>(1);
    private final OutputStream parent = new BufferedOutputStream(new FileOutputStream(FileDescriptor.out));
    private final TaskCodec codec = new TaskCodec();

    private TaskMain() {}

    public static void main(String[] arguments) throws InterruptedException {
        // Terminals and systemd signal the whole process group. Ignore that, so that tasks do not fail before the node
        // has suspended their jobs.
        for (String name : List.of("INT", "TERM", "HUP")) {
            Signal.handle(new Signal(name), signal -> {});
        }
        System.setOut(System.err);
        TaskMain main = new TaskMain();
        Thread.setDefaultUncaughtExceptionHandler((thread, thrown) -> main.crash(thrown));
        Daemons.start("steel-tasks", main::listen);
        while (true) {
            main.run(main.tasks.take());
        }
    }

    private void listen() {
        TaskCodec reader = new TaskCodec();
        try {
            ((Map<?, ?>) reader.read(System.in)).forEach(System.getProperties()::putIfAbsent);
            while (true) {
                Object message = reader.read(System.in);
                if (message instanceof WarmUp warmUp) {
                    warmUp.run();
                } else {
                    tasks.add((ChildTask<?>) message);
                }
            }
        } catch (IOException parentGone) {
            halt(0);
        }
    }

    private void run(ChildTask<?> task) {
        try {
            send(new TaskMessage.Result(task.run(this)));
        } catch (IOException | RuntimeException e) {
            try {
                send(findAbortCause(e).orElse(new TaskMessage.Failure(e)));
            } catch (KryoException serializationFailure) {
                send(new TaskMessage.Failure(new IOException(ChildProcess.truncate(Futures.message(e)))));
            }
        }
    }

    /** Searches the cause chain for an exceeded memory, stack or result-size limit. */
    private static Optional<TaskMessage> findAbortCause(Throwable thrown) {
        for (Throwable cause = thrown; cause != null; cause = cause.getCause()) {
            if (cause instanceof OutOfMemoryError) {
                return Optional.of(TaskMessage.Abort.MEMORY);
            } else if (cause instanceof StackOverflowError) {
                return Optional.of(TaskMessage.Abort.STACK);
            } else if (cause instanceof KryoBufferOverflowException) {
                return Optional.of(TaskMessage.Abort.RESULT_SIZE);
            }
        }
        return Optional.empty();
    }

    private void crash(Throwable thrown) {
        try {
            findAbortCause(thrown)
                    .ifPresentOrElse(this::send, () -> System.err.println(thrown + ", cause: " + thrown.getCause()));
        } finally {
            halt(1);
        }
    }

    private static void halt(int code) {
        try {
            ProcessHandle.current().descendants().forEach(ProcessHandle::destroyForcibly);
        } finally {
            Runtime.getRuntime().halt(code);
        }
    }

    @Override
    public void activity(String activity) {
        send(new TaskMessage.Activity(activity));
    }

    @Override
    public void report(Reason progress) {
        send(new TaskMessage.Progress(progress));
    }

    @Override
    public void sendPartialResult(Object value) {
        send(new TaskMessage.PartialResult(value));
    }

    @Override
    public void note(String message) {
        send(new TaskMessage.Note(message));
    }

    private synchronized void send(TaskMessage message) {
        try {
            codec.write(parent, message);
        } catch (IOException parentGone) {
            halt(0);
        }
    }
}

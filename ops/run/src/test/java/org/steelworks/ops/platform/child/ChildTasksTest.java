package org.steelworks.ops.platform.child;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.typesafe.config.ConfigFactory;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.io.ChildProcess;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.recipe.Overrides;
import org.steelworks.core.recipe.RecipeException;
import org.steelworks.ops.platform.machine.WorkerJvm;
import org.steelworks.ops.run.recipe.RunRecipes;

class ChildTasksTest {
    private final ChildTasks tasks = ChildTasks.of(TaskSettings.from(
            ConfigFactory.parseString("steel.tasks { isolated = true, request.memory = 256MiB, job.parallel = 1 }")
                    .withFallback(ConfigFactory.load())));

    private record EchoTask(Object value) implements ChildTask<Object> {
        @Override
        public ChildTask.Kind kind() {
            return ChildTask.Kind.REQUEST;
        }

        @Override
        public String activity() {
            return "echoing";
        }

        @Override
        public Object run(TaskProgress progress) throws IOException {
            new FileOutputStream(FileDescriptor.out).write("output of native code".getBytes(StandardCharsets.UTF_8));
            progress.activity("reading rows.xlsx");
            return value instanceof Action action ? action.perform() : value;
        }
    }

    private enum Action {
        PID,
        MISSING_FILE,
        BAD_RECIPE,
        HEAP,
        NATIVE,
        STACK,
        LARGE_RESULT,
        CRASH;

        Object perform() throws IOException {
            return switch (this) {
                case PID -> ProcessHandle.current().pid();
                case MISSING_FILE -> throw new NoSuchFileException("rows.xlsx");
                case BAD_RECIPE -> RunRecipes.reader().read("kind: none", "job.yaml", Path.of("/"), Overrides.none());
                case HEAP -> new byte[1 << 30];
                // This stays below the JVM's direct memory limit, so only the parent process can detect it.
                case NATIVE -> List.of(ByteBuffer.allocateDirect(250 << 20), new CompletableFuture<>().join());
                case STACK -> List.of(perform());
                case LARGE_RESULT -> new byte[17 << 20];
                case CRASH -> {
                    System.err.println("last words");
                    Runtime.getRuntime().halt(42);
                    yield null;
                }
            };
        }
    }

    @Test
    void shouldRunTasksInAPrewarmedProcess() throws IOException {
        ChildTasks prewarmed = ChildTasks.of(Map.of(ChildTask.Kind.REQUEST, new TaskSettings("ready", 512, 1)));
        prewarmed.keepWarm(ChildTask.Kind.REQUEST);
        assertThat(childPids()).contains((Long) prewarmed.run(new EchoTask(Action.PID)));

        assertThatThrownBy(() -> prewarmed.run(new EchoTask(Action.CRASH))).isInstanceOf(TaskAborted.class);
        assertThat(childPids()).contains((Long) prewarmed.run(new EchoTask(Action.PID)));
    }

    private static List<Long> childPids() {
        return ProcessHandle.current().children().map(ProcessHandle::pid).toList();
    }

    private record EndlessTask() implements ChildTask<Void> {
        @Override
        public ChildTask.Kind kind() {
            return ChildTask.Kind.JOB;
        }

        @Override
        public String activity() {
            return "waiting";
        }

        @Override
        public Void run(TaskProgress progress) {
            progress.report(ReasonCode.REPLAYING_PARENT.of(1, 2));
            return new CompletableFuture<Void>().join();
        }
    }

    private static final class RecordingListener implements TaskListener {
        final CompletableFuture<Integer> queued = new CompletableFuture<>();
        final CompletableFuture<Reason> progress = new CompletableFuture<>();
        volatile boolean cancelled;

        @Override
        public void queued(int running) {
            queued.complete(running);
        }

        @Override
        public void progress(Reason reason) {
            progress.complete(reason);
        }

        @Override
        public boolean cancelled() {
            return cancelled;
        }
    }

    @Test
    void shouldCopyValuesAndExceptionsAndReuseTheProcess() throws IOException {
        Object pid = tasks.run(new EchoTask(Action.PID));
        Object value = List.of(
                Path.of("/数据"),
                Optional.of(Duration.ofSeconds(1)),
                Stream.of("a", null).toList(),
                Collections.unmodifiableMap(Map.of("k", Set.of(1L))),
                new ObjectMapper().readTree("{\"a\":[1,null]}"));

        assertThat(tasks.run(new EchoTask(value))).isEqualTo(value);
        assertThatThrownBy(() -> tasks.run(new EchoTask(Action.MISSING_FILE)))
                .isInstanceOf(NoSuchFileException.class)
                .hasMessage("rows.xlsx");
        assertThatThrownBy(() -> tasks.run(new EchoTask(Action.BAD_RECIPE)))
                .isInstanceOfSatisfying(
                        RecipeException.class, e -> assertThat(e.problems()).isNotEmpty());
        assertThat(tasks.run(new EchoTask(Action.PID)))
                .isEqualTo(pid)
                .isNotEqualTo(ProcessHandle.current().pid());
    }

    @ParameterizedTest
    @CsvSource({
        "HEAP, memory limit of 256 MiB",
        "NATIVE, raise steel.tasks.request.memory",
        "STACK, stack limit of 2 MiB",
        "LARGE_RESULT, limit of 16 MiB",
        "CRASH, last words"
    })
    void shouldFailOnlyTheTaskThatExceedsALimit(String action, String message) throws IOException {
        assertThatThrownBy(() -> tasks.run(new EchoTask(Action.valueOf(action))))
                .isInstanceOf(TaskAborted.class)
                .hasMessageStartingWith("reading rows.xlsx ")
                .hasMessageContaining(message);
        assertThat(tasks.run(new EchoTask("next"))).isEqualTo("next");
    }

    @Test
    void shouldQueueJobsButNotRequestsWhileALongJobRuns() throws Exception {
        RecordingListener first = new RecordingListener();
        RecordingListener second = new RecordingListener();
        CompletableFuture<Void> running = tasks.start(new EndlessTask(), first);
        assertThat(first.progress.get(1, TimeUnit.MINUTES)).isEqualTo(ReasonCode.REPLAYING_PARENT.of(1, 2));
        CompletableFuture<Void> waiting = tasks.start(new EndlessTask(), second);

        assertThat(second.queued.get(1, TimeUnit.MINUTES)).isEqualTo(1);
        assertThat(tasks.run(new EchoTask("request"))).isEqualTo("request");
        assertThat(second.progress).isNotDone();

        first.cancelled = true;
        assertThatThrownBy(running::join).hasCauseInstanceOf(CancellationException.class);
        second.progress.get(1, TimeUnit.MINUTES);
        second.cancelled = true;
        assertThatThrownBy(waiting::join).hasCauseInstanceOf(CancellationException.class);
    }

    @Test
    void shouldExitDuringATaskWhenItsParentIsGone() throws IOException {
        try (ChildProcess child = ChildProcess.start(
                        new ProcessBuilder(WorkerJvm.command(64, 64, List.of(), TaskMain.class.getName())))
                .withDeadline(Duration.ofMinutes(1))) {
            TaskCodec codec = new TaskCodec();
            codec.write(child.stdin(), Map.of());
            codec.write(child.stdin(), new EndlessTask());
            assertThat(codec.read(child.stdout())).isInstanceOf(TaskMessage.Progress.class);

            // Simulate the parent's death, which closes the child's stdin.
            child.stdin().close();

            assertThat(child.waitFor()).isZero();
        }
    }
}

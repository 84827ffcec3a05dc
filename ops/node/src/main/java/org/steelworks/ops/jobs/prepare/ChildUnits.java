package org.steelworks.ops.jobs.prepare;

import java.io.IOException;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;
import org.apache.pekko.actor.typed.ActorSystem;
import org.steelworks.data.clean.actor.UnitProcesses;
import org.steelworks.data.clean.actor.UnitWork;
import org.steelworks.ops.platform.child.ChildTask;
import org.steelworks.ops.platform.child.ChildTasks;
import org.steelworks.ops.platform.child.TaskListener;
import org.steelworks.ops.platform.child.TaskProgress;
import org.steelworks.ops.platform.child.TaskSettings;

/** Runs a control node's preprocessing work units in child processes, within the limits of {@code steel.tasks.unit}. */
public final class ChildUnits implements UnitProcesses {
    private final ChildTasks tasks;
    private final int parallel;

    private ChildUnits(Map<ChildTask.Kind, TaskSettings> limits) {
        this.tasks = ChildTasks.of(limits);
        this.parallel = limits.get(ChildTask.Kind.UNIT).parallel();
    }

    /** Null if the node's settings turn child processes off. */
    public static UnitProcesses of(Map<ChildTask.Kind, TaskSettings> limits) {
        return limits.isEmpty() ? null : new ChildUnits(limits);
    }

    @Override
    public int parallelism() {
        return parallel;
    }

    @Override
    public CompletionStage<UnitWork.Result> start(UnitWork work, LongConsumer bytesRead, BooleanSupplier cancelled) {
        return tasks.start(new Clean(work), new TaskListener() {
            @Override
            public void onPartialResult(Object bytes) {
                bytesRead.accept((Long) bytes);
            }

            @Override
            public boolean cancelled() {
                return cancelled.getAsBoolean();
            }
        });
    }

    /**
     * Lazily starts the actor system when a child process runs its first unit. The system lives until the process
     * exits.
     */
    private static final class ActorSystemHolder {
        static final ActorSystem<Void> SYSTEM = LocalPrepare.start().system();
    }

    private record Clean(UnitWork work) implements ChildTask<UnitWork.Result> {
        @Override
        public Kind kind() {
            return Kind.UNIT;
        }

        @Override
        public String activity() {
            return work.activity();
        }

        @Override
        public UnitWork.Result run(TaskProgress progress) throws IOException {
            return work.run(ActorSystemHolder.SYSTEM, progress::sendPartialResult);
        }
    }
}

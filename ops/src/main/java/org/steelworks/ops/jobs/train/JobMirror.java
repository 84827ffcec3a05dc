package org.steelworks.ops.jobs.train;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.steelworks.core.job.RunRequest;
import org.steelworks.core.job.RunUpdate;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.recipe.RunInputCopies;
import org.steelworks.core.run.machine.RunNotice;
import org.steelworks.core.spec.CheckpointSpec;
import org.steelworks.ops.platform.child.JobTasks;
import org.steelworks.ops.remote.s3.S3Settings;
import org.steelworks.ops.run.files.RunFiles;
import org.steelworks.ops.run.files.RunObservation;
import org.steelworks.ops.run.inputs.InputCheck;
import org.steelworks.ops.transfer.mirror.Mirror;
import org.steelworks.ops.transfer.mirror.MirrorWriter;
import org.steelworks.ops.transfer.mirror.RestoreRun;
import org.steelworks.ops.transfer.mirror.RunMirror;

/** Connects a training job to its {@code checkpoint.mirror}. Without one, it does nothing. */
final class JobMirror implements Consumer<RunObservation> {
    private final RunRequest request;
    private final Optional<Mirror> location;
    private final Optional<RunMirror> mirror;
    private volatile Reason restoreNotice = Reason.NONE;

    JobMirror(RunRequest request, String node) {
        CheckpointSpec spec = request.recipe().training().checkpoint();
        this.request = request;
        this.location = Mirror.of(request.dir(), spec);
        this.mirror = location.map(target -> new RunMirror(
                target, () -> new MirrorWriter(target, spec, S3Settings.ofEnvironment(), node, request.fence())));
    }

    /**
     * Restores the run from its mirror, unless the local folder already holds a started run. Blocks on disk I/O.
     *
     * @param access supplies {@link RestoreRun#access}
     */
    CompletionStage<Void> restore(JobTasks tasks, Supplier<InputCheck> access) {
        if (location.isEmpty() || RunInputCopies.hasStarted(request.dir())) {
            return CompletableFuture.completedFuture(null);
        }
        return tasks.start(new RestoreRun(location.get(), request.recipe().resolvedYaml(), access.get()))
                .thenAccept(result -> restoreNotice = result);
    }

    /**
     * Uploads the run's files to the mirror for as long as they are open. Returns the actor to which the coordinator
     * must send its updates.
     */
    ActorRef<RunUpdate> startMirroring(RunFiles files, ActorContext<?> context, Runnable stopRun) {
        if (mirror.isEmpty()) {
            return request.replyTo();
        }
        RunMirror runMirror = mirror.get();
        if (!restoreNotice.isEmpty()) {
            files.event(RunNotice.of(RunNotice.Type.RESTORED, 0, "", -1, restoreNotice));
        }
        files.whileOpen(() -> runMirror.start(files::event, stopRun), runMirror::finish);
        return context.spawnAnonymous(Behaviors.receiveMessage(update -> {
            request.replyTo().tell(runMirror.outcome(update));
            return Behaviors.same();
        }));
    }

    @Override
    public void accept(RunObservation news) {
        mirror.ifPresent(runMirror -> runMirror.accept(news));
    }

    void close() {
        mirror.ifPresent(RunMirror::close);
    }
}

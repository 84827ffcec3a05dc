package org.steelworks.ops.node.wiring;

import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.ChildFailed;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.Terminated;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.steelworks.core.hub.HubDataUse;
import org.steelworks.core.hub.HubException;
import org.steelworks.core.hub.HubName;
import org.steelworks.core.hub.HubReference;
import org.steelworks.core.job.DownloadRequest;
import org.steelworks.core.job.RunCommand;
import org.steelworks.core.job.RunUpdate;
import org.steelworks.ops.platform.child.ChildTasks;
import org.steelworks.ops.remote.hub.FetchDataset;
import org.steelworks.ops.remote.hub.Hub;
import org.steelworks.ops.remote.hub.HubProgress;
import org.steelworks.ops.remote.hub.HubSettings;
import org.steelworks.ops.run.data.DataChangeReplies;

/**
 * Downloads a job's hub models and data, and then starts the actual run as its child. The download uses a dedicated thread, and
 * its progress is reported as the job's waiting reason. Stopping the job cancels the download, and resuming continues
 * it.
 */
final class DownloadingRun extends AbstractBehavior<DownloadingRun.Message> {
    private static final long REPORT_INTERVAL_NS = 1_000_000_000L;

    sealed interface Message {}

    private record WrappedCommand(RunCommand command) implements Message {}

    private record Progress(String message) implements Message {}

    /** @param failure the error message, or empty if all files are cached */
    private record Downloaded(String failure) implements Message {}

    private final DownloadRequest request;
    private final Thread download;
    private ActorRef<RunCommand> run;
    private final Map<Class<?>, RunCommand> settings = new LinkedHashMap<>();
    private boolean ended;

    static Behavior<RunCommand> launch(DownloadRequest request, HubSettings settings) {
        Behavior<Message> behavior = Behaviors.setup(context -> new DownloadingRun(context, request, settings));
        return Behaviors.transformMessages(
                RunCommand.class, behavior, commands -> commands.match(RunCommand.class, WrappedCommand::new));
    }

    private DownloadingRun(ActorContext<Message> context, DownloadRequest request, HubSettings settings) {
        super(context);
        this.request = request;
        ActorRef<Message> self = context.getSelf();
        ActorSystem<?> system = context.getSystem();
        download = new Thread(() -> self.tell(download(request, settings, self, system)), "steel-hub-download");
        download.setDaemon(true);
        download.setUncaughtExceptionHandler((thread, e) -> self.tell(new Downloaded("the download failed: " + e)));
        download.start();
    }

    private static Downloaded download(
            DownloadRequest request, HubSettings settings, ActorRef<Message> self, ActorSystem<?> system) {
        HubSettings jobSettings = request.withoutHubToken() ? settings.anonymous() : settings;
        for (HubDataUse use : request.data()) {
            try {
                new FetchDataset(jobSettings, use)
                        .runIfMissing(ChildTasks.of(system), message -> self.tell(new Progress(message)));
            } catch (IOException e) {
                return new Downloaded(use.key() + ": " + use.data() + ": " + e.getMessage());
            }
        }
        Hub hub = new Hub(jobSettings, new HubProgress() {
            private long reportedNs = System.nanoTime() - REPORT_INTERVAL_NS;

            @Override
            public void onBytes(HubName model, long done, long total) {
                if (System.nanoTime() - reportedNs >= REPORT_INTERVAL_NS) {
                    reportedNs = System.nanoTime();
                    note("downloading " + model + ": " + Hub.formatSize(done) + " of " + Hub.formatSize(total));
                }
            }

            @Override
            public void note(String message) {
                self.tell(new Progress(message));
            }
        });
        for (HubReference use : request.models()) {
            try {
                hub.fetch(use.name(), use.part());
            } catch (HubException e) {
                return new Downloaded(use.key() + ": " + use.name() + ": " + e.getMessage());
            }
        }
        return new Downloaded("");
    }

    @Override
    public Receive<Message> createReceive() {
        return newReceiveBuilder()
                .onMessage(WrappedCommand.class, this::onCommand)
                .onMessage(Progress.class, this::onProgress)
                .onMessage(Downloaded.class, this::onDownloaded)
                .onSignal(Terminated.class, this::onRunTerminated)
                .onSignal(PostStop.class, signal -> {
                    download.interrupt();
                    return this;
                })
                .build();
    }

    private Behavior<Message> onCommand(WrappedCommand wrapped) {
        RunCommand command = wrapped.command();
        if (run != null) {
            run.tell(command);
        } else if (command instanceof RunCommand.Setting) {
            settings.put(command.getClass(), command);
        } else if (command instanceof RunCommand.ChangeData change) {
            change.replyTo()
                    .tell(DataChangeReplies.refused(
                            new IOException("the job is still downloading its model or data: ask again once it runs")));
        } else if (!ended) {
            end(new RunUpdate.Stopped(request.step()));
        }
        return this;
    }

    private Behavior<Message> onProgress(Progress progress) {
        if (!ended) {
            request.replyTo().tell(new RunUpdate.Waiting(progress.message()));
        }
        return this;
    }

    private Behavior<Message> onDownloaded(Downloaded downloaded) {
        if (ended) {
            return this;
        }
        if (!downloaded.failure().isEmpty()) {
            end(new RunUpdate.Failed(request.step(), downloaded.failure()));
            return this;
        }
        request.replyTo().tell(new RunUpdate.Waiting(""));
        run = getContext().spawn(request.runFactory().get(), "run", DispatcherSelector.blocking());
        getContext().watch(run);
        settings.values().forEach(run::tell);
        return this;
    }

    /**
     * Propagates the child's termination or failure to the scheduler, which logs the cause and restarts a run that
     * ended without a result.
     */
    private Behavior<Message> onRunTerminated(Terminated signal) throws Exception {
        if (signal instanceof ChildFailed failed) {
            throw failed.getCause() instanceof Exception cause ? cause : new IllegalStateException(failed.getCause());
        }
        return Behaviors.stopped();
    }

    private void end(RunUpdate result) {
        ended = true;
        request.replyTo().tell(result);
    }
}

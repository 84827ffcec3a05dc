package org.steelworks.ops.transfer.download;

import java.time.Duration;
import org.apache.pekko.actor.Cancellable;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.typed.ClusterSingleton;
import org.apache.pekko.cluster.typed.ClusterSingletonSettings;
import org.apache.pekko.cluster.typed.SingletonActor;
import org.steelworks.ops.platform.child.ChildTasks;
import org.steelworks.ops.transfer.download.DownloadProtocol.Command;
import org.steelworks.ops.transfer.download.DownloadProtocol.Open;
import org.steelworks.ops.transfer.download.DownloadProtocol.Read;

/**
 * Reads jobs' files for downloads. It runs on the oldest control node, as the job scheduler does: other control nodes may
 * have only older copies of those files, or none.
 */
public final class DownloadHost {
    private static final Duration EXPIRY_INTERVAL = Duration.ofSeconds(30);

    private DownloadHost() {}

    /** Returns a proxy to the cluster singleton. */
    public static ActorRef<Command> singleton(ActorSystem<?> system) {
        return ClusterSingleton.get(system)
                .init(SingletonActor.of(create(), "download-host")
                        .withSettings(ClusterSingletonSettings.create(system).withRole("control")));
    }

    /** Creates a host that serves this node's files. */
    public static Behavior<Command> create() {
        return Behaviors.setup(context -> {
            Downloads downloads = new Downloads(ChildTasks.of(context.getSystem()));
            Cancellable expiry = context.getSystem()
                    .scheduler()
                    .scheduleWithFixedDelay(
                            EXPIRY_INTERVAL, EXPIRY_INTERVAL, downloads::expire, context.getExecutionContext());
            return Behaviors.receive(Command.class)
                    .onMessage(Open.class, open -> {
                        var unused = downloads.open(open).thenAccept(open.replyTo()::tell);
                        return Behaviors.same();
                    })
                    .onMessage(Read.class, read -> {
                        var unused = downloads.read(read).thenAccept(read.replyTo()::tell);
                        return Behaviors.same();
                    })
                    .onSignal(PostStop.class, stop -> {
                        expiry.cancel();
                        downloads.close();
                        return Behaviors.same();
                    })
                    .build();
        });
    }
}

package org.steelworks.ops.transfer.standby;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.receptionist.Receptionist;
import org.steelworks.ops.transfer.standby.StandbyProtocol.Active;
import org.steelworks.ops.transfer.standby.StandbyProtocol.Copied;
import org.steelworks.ops.transfer.standby.StandbyProtocol.ListActive;
import org.steelworks.ops.transfer.standby.StandbyProtocol.ListFiles;
import org.steelworks.ops.transfer.standby.StandbyProtocol.ListRuns;
import org.steelworks.ops.transfer.standby.StandbyProtocol.Listing;
import org.steelworks.ops.transfer.standby.StandbyProtocol.Piece;
import org.steelworks.ops.transfer.standby.StandbyProtocol.Read;
import org.steelworks.ops.transfer.standby.StandbyProtocol.Runs;
import org.steelworks.ops.transfer.standby.StandbyProtocol.ToHost;

/**
 * Serves this node's jobs folder to the control nodes that replicate it. Does file I/O, so spawn it on the blocking
 * dispatcher.
 */
public final class JobsFolderHost extends AbstractBehavior<ToHost> {
    /** The actor's name under the node's guardian. */
    public static final String NAME = "jobs-folder";

    private final JobsFolder folder;
    private final StandbyTracker tracker;

    private JobsFolderHost(ActorContext<ToHost> context, Path dir, StandbyTracker tracker) {
        super(context);
        this.folder = new JobsFolder(dir, tracker, System::nanoTime);
        this.tracker = tracker;
        context.getSystem().receptionist().tell(Receptionist.register(StandbyProtocol.HOSTS, context.getSelf()));
    }

    /** @param tracker receives the standby nodes' acknowledgements */
    public static Behavior<ToHost> create(Path dir, StandbyTracker tracker) {
        return Behaviors.setup(context -> new JobsFolderHost(context, dir, tracker));
    }

    @Override
    public Receive<ToHost> createReceive() {
        return newReceiveBuilder()
                .onMessage(ListActive.class, request -> {
                    request.replyTo().tell(active());
                    return this;
                })
                .onMessage(ListRuns.class, request -> {
                    request.replyTo().tell(runs(request));
                    return this;
                })
                .onMessage(ListFiles.class, request -> {
                    request.replyTo().tell(listing(request));
                    return this;
                })
                .onMessage(Read.class, request -> {
                    request.replyTo().tell(piece(request));
                    return this;
                })
                .onMessage(Copied.class, copied -> {
                    tracker.onAck(copied);
                    return this;
                })
                .build();
    }

    private Active active() {
        try {
            return new Active(folder.activeRuns(), "");
        } catch (IOException e) {
            return new Active(List.of(), e.toString());
        }
    }

    private Runs runs(ListRuns request) {
        try {
            return new Runs(folder.runs(request.after()), "");
        } catch (IOException e) {
            return new Runs(List.of(), e.toString());
        }
    }

    private Listing listing(ListFiles request) {
        try {
            return new Listing(folder.files(request.run(), request.within(), request.after()), "");
        } catch (IOException e) {
            return new Listing(List.of(), e.toString());
        }
    }

    private Piece piece(Read request) {
        try {
            return folder.read(request.file(), request.from(), request.before());
        } catch (IOException e) {
            return new Piece(new byte[0], false, e.toString());
        }
    }
}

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
    private final StandbyBook book;

    private JobsFolderHost(ActorContext<ToHost> context, Path dir, StandbyBook book) {
        super(context);
        this.folder = new JobsFolder(dir, book, System::nanoTime);
        this.book = book;
        context.getSystem().receptionist().tell(Receptionist.register(StandbyProtocol.HOSTS, context.getSelf()));
    }

    /** @param book receives the standby nodes' acknowledgements */
    public static Behavior<ToHost> create(Path dir, StandbyBook book) {
        return Behaviors.setup(context -> new JobsFolderHost(context, dir, book));
    }

    @Override
    public Receive<ToHost> createReceive() {
        return newReceiveBuilder()
                .onMessage(ListActive.class, asked -> {
                    asked.replyTo().tell(active());
                    return this;
                })
                .onMessage(ListRuns.class, asked -> {
                    asked.replyTo().tell(runs(asked));
                    return this;
                })
                .onMessage(ListFiles.class, asked -> {
                    asked.replyTo().tell(listing(asked));
                    return this;
                })
                .onMessage(Read.class, asked -> {
                    asked.replyTo().tell(piece(asked));
                    return this;
                })
                .onMessage(Copied.class, copied -> {
                    book.copied(copied);
                    return this;
                })
                .build();
    }

    private Active active() {
        try {
            return new Active(folder.active(), "");
        } catch (IOException e) {
            return new Active(List.of(), e.toString());
        }
    }

    private Runs runs(ListRuns asked) {
        try {
            return new Runs(folder.runs(asked.after()), "");
        } catch (IOException e) {
            return new Runs(List.of(), e.toString());
        }
    }

    private Listing listing(ListFiles asked) {
        try {
            return new Listing(folder.files(asked.run(), asked.within(), asked.after()), "");
        } catch (IOException e) {
            return new Listing(List.of(), e.toString());
        }
    }

    private Piece piece(Read asked) {
        try {
            return folder.read(asked.file(), asked.from(), asked.before());
        } catch (IOException e) {
            return new Piece(new byte[0], false, e.toString());
        }
    }
}

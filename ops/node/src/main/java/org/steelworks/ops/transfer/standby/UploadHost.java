package org.steelworks.ops.transfer.standby;

import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.FileChannel;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.core.io.Daemons;
import org.steelworks.ops.run.identity.UploadId;
import org.steelworks.ops.transfer.range.FileRanges;
import org.steelworks.ops.transfer.standby.StandbyProtocol.Piece;
import org.steelworks.ops.transfer.standby.UploadProtocol.Fetch;
import org.steelworks.ops.transfer.standby.UploadProtocol.Fetched;
import org.steelworks.ops.transfer.standby.UploadProtocol.Read;
import org.steelworks.ops.transfer.standby.UploadProtocol.Remove;
import org.steelworks.ops.transfer.standby.UploadProtocol.ToHost;
import org.steelworks.ops.transfer.upload.UploadManifest;
import org.steelworks.ops.transfer.upload.UploadState;
import org.steelworks.ops.transfer.upload.UploadStore;

/**
 * Serves this node's uploads to other control nodes, and copies theirs. A copy is stored like a user's upload:
 * resumable, deduplicated and checked against its hashes. Reads files, so spawn it on the blocking dispatcher.
 */
public final class UploadHost extends AbstractBehavior<ToHost> {
    /** Its name among a node's system actors. */
    public static final String NAME = "uploads";

    private static final Logger LOG = LoggerFactory.getLogger(UploadHost.class);
    private static final int MAX_CONCURRENT_COPIES = 4;

    private final UploadStore store;
    private final ExecutorService threads =
            Executors.newFixedThreadPool(MAX_CONCURRENT_COPIES, Daemons.named("upload-copy"));
    /** The copies in progress. Each completes with an error message, or with the empty string on success. */
    private final Map<UploadId, CompletableFuture<String>> copying = new HashMap<>();

    private UploadHost(ActorContext<ToHost> context, UploadStore store) {
        super(context);
        this.store = store;
    }

    public static Behavior<ToHost> create(UploadStore store) {
        return Behaviors.setup(context -> new UploadHost(context, store));
    }

    @Override
    public Receive<ToHost> createReceive() {
        return newReceiveBuilder()
                .onMessage(Fetch.class, fetch -> {
                    fetch.replyTo().tell(fetched(fetch));
                    return this;
                })
                .onMessage(Read.class, read -> {
                    read.replyTo().tell(piece(read));
                    return this;
                })
                .onMessage(Remove.class, remove -> {
                    threads.execute(() -> remove(remove.upload()));
                    return this;
                })
                .onSignal(PostStop.class, stopped -> {
                    threads.shutdownNow();
                    return this;
                })
                .build();
    }

    private Fetched fetched(Fetch fetch) {
        copying.values().removeIf(copy -> "".equals(copy.getNow(null)));
        CompletableFuture<String> copy = copying.get(fetch.upload());
        try {
            if (store.touch(fetch.upload())) {
                return new Fetched(true, "");
            }
        } catch (IOException e) {
            return new Fetched(false, e.toString());
        }
        if (copy == null) {
            ActorSystem<?> system = getContext().getSystem();
            copying.put(fetch.upload(), CompletableFuture.supplyAsync(() -> copy(system, fetch), threads));
        } else if (copy.isDone()) {
            return new Fetched(false, copying.remove(fetch.upload()).join());
        }
        return new Fetched(false, "");
    }

    private String copy(ActorSystem<?> system, Fetch fetch) {
        UploadId upload = fetch.upload();
        try {
            UploadManifest manifest = UploadManifest.read(new RemoteUpload(system, fetch.from(), upload, "", 0));
            // the node that received the upload has checked the quota
            for (UploadState.Missing missing :
                    store.declare(upload.space(), manifest, Long.MAX_VALUE).missing()) {
                UploadManifest.Entry file = missing.file();
                InputStream rest = new RemoteUpload(system, fetch.from(), upload, file.path(), missing.offset());
                store.receive(upload, file.sha256(), file.bytes(), missing.offset(), rest);
            }
            store.declare(upload.space(), manifest, Long.MAX_VALUE);
            return "";
        } catch (IOException | RuntimeException e) {
            LOG.warn(
                    "Upload {} cannot be copied from {}: {}",
                    upload.id(),
                    fetch.from().path(),
                    e.toString());
            return String.valueOf(e.getMessage());
        }
    }

    private Piece piece(Read read) {
        try (FileChannel file = FileChannel.open(store.file(read.upload(), read.path()))) {
            return new Piece(FileRanges.read(file, read.from(), JobsFolder.MAX_READ_BYTES), false, "");
        } catch (IOException e) {
            return new Piece(new byte[0], false, e.toString());
        }
    }

    private void remove(UploadId upload) {
        try {
            store.remove(upload);
        } catch (IOException e) {
            LOG.info("The copy of upload {} was not removed: {}", upload.id(), e.getMessage());
        }
    }
}

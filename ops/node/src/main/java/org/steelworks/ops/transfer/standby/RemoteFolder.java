package org.steelworks.ops.transfer.standby;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.AskPattern;
import org.steelworks.ops.transfer.standby.StandbyProtocol.Active;
import org.steelworks.ops.transfer.standby.StandbyProtocol.Change;
import org.steelworks.ops.transfer.standby.StandbyProtocol.FileFacts;
import org.steelworks.ops.transfer.standby.StandbyProtocol.ListActive;
import org.steelworks.ops.transfer.standby.StandbyProtocol.ListFiles;
import org.steelworks.ops.transfer.standby.StandbyProtocol.ListRuns;
import org.steelworks.ops.transfer.standby.StandbyProtocol.Listing;
import org.steelworks.ops.transfer.standby.StandbyProtocol.Piece;
import org.steelworks.ops.transfer.standby.StandbyProtocol.Read;
import org.steelworks.ops.transfer.standby.StandbyProtocol.Runs;
import org.steelworks.ops.transfer.standby.StandbyProtocol.ToHost;

/** A blocking client for another node's jobs folder. */
record RemoteFolder(ActorSystem<?> system, ActorRef<ToHost> host) implements Source {
    private static final Duration ASK_TIMEOUT = Duration.ofSeconds(5);

    @Override
    public List<Change> activeRuns() throws IOException {
        Active active = ask(ListActive::new);
        requireSuccess(active.failure());
        return active.runs();
    }

    @Override
    public List<String> runs(String after) throws IOException {
        Runs runs = ask(reply -> new ListRuns(after, reply));
        requireSuccess(runs.failure());
        return runs.runs();
    }

    @Override
    public List<FileFacts> files(String run, boolean subfolders, String after) throws IOException {
        Listing listing = ask(reply -> new ListFiles(run, subfolders, after, reply));
        requireSuccess(listing.failure());
        return listing.files();
    }

    @Override
    public Piece read(String file, long from, String precedingDigest) throws IOException {
        Piece piece = ask(reply -> new Read(file, from, precedingDigest, reply));
        requireSuccess(piece.failure());
        return piece;
    }

    private static void requireSuccess(String failure) throws IOException {
        if (!failure.isEmpty()) {
            throw new IOException("there: " + failure);
        }
    }

    private <T> T ask(Function<ActorRef<T>, ToHost> message) throws IOException {
        return ask(system, host, message);
    }

    static <M, T> T ask(ActorSystem<?> system, ActorRef<M> host, Function<ActorRef<T>, M> message) throws IOException {
        try {
            return AskPattern.<M, T>ask(host, message::apply, ASK_TIMEOUT, system.scheduler())
                    .toCompletableFuture()
                    .get(2 * ASK_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        } catch (ExecutionException | TimeoutException e) {
            throw new IOException("no answer: " + (e.getCause() == null ? e : e.getCause()), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted while it waited for an answer");
        }
    }
}

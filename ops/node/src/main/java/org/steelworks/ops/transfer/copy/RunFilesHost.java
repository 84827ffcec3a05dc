package org.steelworks.ops.transfer.copy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.receptionist.Receptionist;
import org.apache.pekko.stream.IOResult;
import org.apache.pekko.stream.javadsl.FileIO;
import org.apache.pekko.stream.javadsl.StreamRefs;
import org.steelworks.core.id.RunId;
import org.steelworks.core.io.Disk;
import org.steelworks.core.io.Futures;
import org.steelworks.ops.transfer.copy.CopyProtocol.Content;
import org.steelworks.ops.transfer.copy.CopyProtocol.ListFiles;
import org.steelworks.ops.transfer.copy.CopyProtocol.Listed;
import org.steelworks.ops.transfer.copy.CopyProtocol.Place;
import org.steelworks.ops.transfer.copy.CopyProtocol.Read;
import org.steelworks.ops.transfer.copy.CopyProtocol.Store;
import org.steelworks.ops.transfer.copy.CopyProtocol.Stored;
import org.steelworks.ops.transfer.copy.CopyProtocol.ToHost;
import org.steelworks.ops.transfer.range.FileRanges;

/**
 * Serves a run's files to the nodes that run its workers, and stores the checkpoint parts that they upload. Does file
 * I/O, so spawn it on the blocking dispatcher.
 */
public final class RunFilesHost extends AbstractBehavior<RunFilesHost.Command> {

    private static final String PART_SUFFIX = ".part";

    public sealed interface Command {}

    private record Request(ToHost message) implements Command {}

    private final Path checkpoints;
    /** Null if the run starts from random weights. */
    private final Path init;

    private final List<String> teachers;

    /** @param init folder of the initial model, or empty */
    public static Behavior<Command> create(RunId run, Path checkpoints, String init) {
        return create(run, checkpoints, init, List.of());
    }

    /** @param teachers the folders of all teachers that the run's workers may need */
    public static Behavior<Command> create(RunId run, Path checkpoints, String init, List<String> teachers) {
        return Behaviors.setup(context ->
                new RunFilesHost(context, run, checkpoints, init.isEmpty() ? null : Path.of(init), teachers));
    }

    private RunFilesHost(ActorContext<Command> context, RunId run, Path checkpoints, Path init, List<String> teachers) {
        super(context);
        this.teachers = List.copyOf(teachers);
        this.checkpoints = checkpoints;
        this.init = init;
        ActorRef<ToHost> adapter = context.messageAdapter(ToHost.class, Request::new);
        context.getSystem().receptionist().tell(Receptionist.register(CopyProtocol.key(run), adapter));
    }

    @Override
    public Receive<Command> createReceive() {
        return newReceiveBuilder().onMessage(Request.class, this::handleRequest).build();
    }

    private Behavior<Command> handleRequest(Request request) {
        if (request.message() instanceof ListFiles list) {
            list.replyTo().tell(listFiles(list));
        } else if (request.message() instanceof Read read) {
            read.replyTo().tell(content(read));
        } else if (request.message() instanceof Store store) {
            store(store);
        }
        return this;
    }

    private Listed listFiles(ListFiles request) {
        try {
            List<Path> files = Disk.list(resolve(request.place(), request.folder()), Files::isRegularFile);
            return new Listed(
                    files.stream()
                            .map(file -> file.getFileName().toString())
                            .sorted()
                            .toList(),
                    "");
        } catch (IOException e) {
            return new Listed(List.of(), Futures.message(e));
        }
    }

    private Content content(Read request) {
        try {
            Path file = resolve(request.place(), request.file());
            long bytes = FileRanges.length(Files.size(file), request.offset(), request.length());
            return new Content(
                    bytes,
                    FileRanges.stream(file, request.offset(), bytes)
                            .runWith(StreamRefs.sourceRef(), getContext().getSystem()),
                    "");
        } catch (IOException e) {
            return new Content(0, null, Futures.message(e));
        }
    }

    private void store(Store request) {
        try {
            Path file = resolve(Place.CHECKPOINTS, request.file());
            Disk.createInExisting(checkpoints);
            Files.createDirectories(file.getParent());
            Path part = file.resolveSibling(file.getFileName() + PART_SUFFIX);
            // Publish outside the actor, so that it can answer other nodes while a large file is fsynced.
            request.content()
                    .getSource()
                    .runWith(FileIO.toPath(part), getContext().getSystem())
                    .handleAsync(
                            (result, failure) -> failure == null
                                    ? publish(part, file, request.bytes(), result)
                                    : new Stored(failure.toString()),
                            getContext().getSystem().dispatchers().lookup(DispatcherSelector.blocking()))
                    .thenAccept(request.replyTo()::tell);
        } catch (IOException e) {
            request.replyTo().tell(new Stored(Futures.message(e)));
        }
    }

    private static Stored publish(Path part, Path file, long bytes, IOResult written) {
        if (written.count() != bytes) {
            return new Stored(written.count() + " of " + bytes + " bytes arrived");
        }
        try {
            Disk.publish(part, file);
            return new Stored("");
        } catch (IOException e) {
            return new Stored(Futures.message(e));
        }
    }

    private Path resolve(Place place, String name) throws IOException {
        if (place == Place.TEACHERS) {
            String[] parts = name.split("/", 2);
            String teacher = teachers.stream()
                    .filter(source -> CopyProtocol.teacherFolder(source).equals(parts[0]))
                    .findFirst()
                    .orElseThrow(() -> new IOException("the run has no such teacher"));
            return FileRanges.resolve(Path.of(teacher), parts.length > 1 ? parts[1] : "");
        }
        Path root = place == Place.CHECKPOINTS ? checkpoints : init;
        if (root == null) {
            throw new IOException("the run does not start from a model file");
        }
        return FileRanges.resolve(root, name);
    }
}

package org.steelworks.ops.transfer.download;

import java.io.IOException;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.steelworks.core.job.JobView;
import org.steelworks.ops.platform.child.ChildTask;
import org.steelworks.ops.platform.child.ChildTasks;
import org.steelworks.ops.platform.child.TaskProgress;
import org.steelworks.ops.platform.child.TaskSession;
import org.steelworks.ops.transfer.download.DownloadProtocol.Opened;

/** An archive that a child process opens and exports. The node only relays its blocks. */
final class ChildArchive implements Archive {
    /** The open archives by handle key. Populated in the child process. */
    private static final Map<String, TarArchive> OPEN = new ConcurrentHashMap<>();

    private final Handle handle;
    private final TaskSession<Opened> session;

    private record Handle(String key, String dir) {}

    ChildArchive(ChildTasks tasks, JobView job, ModelFiles models) throws IOException {
        handle = new Handle(UUID.randomUUID().toString(), job.dir());
        session = tasks.open(new Open(handle, job, models));
    }

    @Override
    public Opened metadata() {
        return session.result();
    }

    @Override
    public byte[] block(long offset) throws IOException {
        return session.run(new Read(handle, offset));
    }

    @Override
    public void close() throws IOException {
        synchronized (session) {
            try (session) {
                session.run(new Close(handle));
            }
        }
    }

    private interface Export<R> extends ChildTask<R> {
        Handle handle();

        @Override
        default ChildTask.Kind kind() {
            return ChildTask.Kind.EXPORT;
        }

        @Override
        default String activity() {
            return "exporting " + handle().dir();
        }
    }

    private record Open(Handle handle, JobView job, ModelFiles models) implements Export<Opened> {
        @Override
        public Opened run(TaskProgress progress) throws IOException {
            TarArchive archive = new TarArchive(JobFiles.of(job, models));
            OPEN.put(handle.key(), archive);
            return archive.metadata();
        }
    }

    private record Read(Handle handle, long offset) implements Export<byte[]> {
        @Override
        public byte[] run(TaskProgress progress) throws IOException {
            return OPEN.get(handle.key()).block(offset);
        }
    }

    private record Close(Handle handle) implements Export<Void> {
        @Override
        public Void run(TaskProgress progress) throws IOException {
            OPEN.remove(handle.key()).close();
            return null;
        }
    }
}

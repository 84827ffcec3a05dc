package org.steelworks.ops.transfer.standby;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.actor.typed.ActorRefResolver;
import org.apache.pekko.actor.typed.ActorSystem;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.core.node.ControlPeer;
import org.steelworks.ops.run.folder.FolderLock;
import org.steelworks.ops.transfer.download.DownloadHost;

/**
 * Fetches a job's folder from control nodes with a newer copy. After a full cluster restart, the node that runs the jobs
 * may be one that was offline for a long time. Blocking and thread-safe.
 */
public final class CatchUp implements DownloadHost.Copies {
    private static final Logger LOG = LoggerFactory.getLogger(CatchUp.class);

    private final ActorSystem<?> system;
    private final Path dir;
    private final StandbyTracker tracker;
    private final Map<String, CompletableFuture<Void>> inProgress = new ConcurrentHashMap<>();
    private final Map<String, String> sources = new ConcurrentHashMap<>();

    /** @param dir the jobs folder */
    public CatchUp(ActorSystem<?> system, Path dir, StandbyTracker tracker) {
        this.system = system;
        this.dir = dir;
        this.tracker = tracker;
    }

    @Override
    public void fetch(Path folder) {
        if (!folder.startsWith(dir) || folder.equals(dir)) {
            return;
        }
        for (ControlPeer peer : ControlPeer.reachable(system)) {
            try {
                for (String run : withStages(dir.relativize(folder).toString(), peer)) {
                    fetch(run, peer);
                }
            } catch (IOException e) {
                LOG.warn("{} is used without the copy of {}: {}", folder, peer.node(), e.toString());
            }
        }
    }

    private List<String> withStages(String run, ControlPeer peer) throws IOException {
        List<String> runs = new ArrayList<>(JobsFolder.isCopied(run) ? List.of(run) : List.of());
        if (JobsFolder.isPipeline(run)) {
            folderOf(peer).runs(run).stream()
                    .filter(stage -> stage.startsWith(run + "/"))
                    .forEach(runs::add);
        }
        return runs;
    }

    @Override
    public Optional<String> source(Path folder) {
        return sources.entrySet().stream()
                .filter(source -> dir.resolve(source.getKey()).startsWith(folder))
                .map(Map.Entry::getValue)
                .findAny();
    }

    /** Waits for another fetch of the same run. A run that is active on this node is the newest copy. */
    void fetch(String run, ControlPeer peer) throws IOException {
        CompletableFuture<Void> own = new CompletableFuture<>();
        for (var other = inProgress.putIfAbsent(run, own); other != null; other = inProgress.putIfAbsent(run, own)) {
            other.join();
        }
        try {
            FolderCopy copy = new FolderCopy(dir, folderOf(peer));
            if (copy.isBehind(run) && !(Files.exists(dir.resolve(run)) && FolderLock.isLocked(dir.resolve(run)))) {
                sources.put(run, peer.node());
                tracker.setCatchingUp(run, true);
                copy.catchUp(run);
                LOG.info("the folder {} was fetched from the newer copy of {}", run, peer.node());
            }
        } finally {
            tracker.setCatchingUp(run, false);
            sources.remove(run);
            inProgress.remove(run);
            own.complete(null);
        }
    }

    /** Resolves the host by its path, because a new cluster's receptionist may not list it yet. */
    Source folderOf(ControlPeer peer) {
        return new RemoteFolder(system, ActorRefResolver.get(system).resolveActorRef(peer.pathOf(JobsFolderHost.NAME)));
    }
}

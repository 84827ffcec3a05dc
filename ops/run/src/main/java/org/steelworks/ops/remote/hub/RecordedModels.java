package org.steelworks.ops.remote.hub;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Consumer;
import org.steelworks.checkpoint.catalog.CheckpointFolder;
import org.steelworks.checkpoint.catalog.CheckpointLocation;
import org.steelworks.checkpoint.format.FormatException;
import org.steelworks.checkpoint.format.Manifest;
import org.steelworks.checkpoint.huggingface.AdaptedModel;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.hub.HubException;
import org.steelworks.core.hub.HubModels;
import org.steelworks.core.hub.HubName;
import org.steelworks.core.hub.HubPart;
import org.steelworks.core.hub.HubReference;

/**
 * Fetches the hub models that a run pinned by commit. Contacts the hub only for files that are no longer cached.
 * Blocking.
 */
public final class RecordedModels implements HubModels {
    private final HubSettings settings;

    /** @param confined whether the hub is asked without this machine's token */
    public RecordedModels(boolean confined) {
        this.settings = confined ? HubSettings.ofProcess().anonymous() : HubSettings.ofProcess();
    }

    @Override
    public HubName pin(HubReference use) throws HubException {
        try {
            return Hub.cacheOnly(settings).pin(use);
        } catch (HubException notCached) {
            return hub().pin(use);
        }
    }

    /** Returns the client for downloads. */
    public Hub hub() {
        return new Hub(settings, HubProgress.NONE);
    }

    @Override
    public Path folder(HubName pinned) {
        return Hub.cacheOnly(settings).folder(pinned);
    }

    /** Downloads a model that {@link #missing} or {@link #missingBase} has named. */
    public void fetch(Optional<HubName> model, Consumer<String> notes) throws IOException {
        if (model.isPresent()) {
            notes.accept("downloading " + model.get() + ", which is no longer in the cache");
            try {
                hub().fetch(model.get(), HubPart.MODEL);
            } catch (HubException e) {
                throw new IOException("the run's model " + model.get() + " cannot be downloaded: " + e.getMessage(), e);
            }
        }
    }

    /** Returns a cache folder's hub name if the model in it is incomplete. */
    public static Optional<HubName> missing(Path folder) {
        return HubName.ofSnapshot(folder).filter(name -> !RepositoryFiles.isComplete(folder, HubPart.MODEL));
    }

    /** The base of a LoRA run or checkpoint, if it is a hub model that this machine lacks. Reads only manifests. */
    public static Optional<HubName> missingBase(Path model) {
        try {
            CheckpointFolder checkpoint = Files.exists(model.resolve(Manifest.FILE))
                    ? CheckpointFolder.open(new DirectoryStore(model), "")
                    : CheckpointLocation.newest(model, unverified -> null).checkpoint();
            return checkpoint.manifest().facts().base() == null
                    ? Optional.empty()
                    : missing(AdaptedModel.baseFolder(checkpoint));
        } catch (IOException | FormatException noCheckpoint) {
            // Either this is not a checkpoint, or it is corrupt and the error will be reported when it is opened.
            return Optional.empty();
        }
    }
}

package org.steelworks.ops.platform.health;

import static org.steelworks.core.json.Mappers.JSON;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.steelworks.core.device.Exclusion;
import org.steelworks.core.io.Disk;
import org.steelworks.core.reason.Reason;

/** A node's copy of a worker's exclusion. It applies until the cluster's record of devices says otherwise. Blocking. */
public record ExclusionMark(Path nodeDir, int slot) {
    private Path file() {
        return nodeDir.resolve("excluded-w" + slot + ".json");
    }

    public boolean isSet() {
        return Files.exists(file());
    }

    /** Returns the exclusion, or null. A damaged file still excludes the worker, and raises an alert. */
    public Exclusion read(long nowMs) {
        if (!isSet()) {
            return null;
        }
        String fault = "it has no reason";
        try {
            Exclusion stored = JSON.readValue(file().toFile(), Exclusion.class);
            if (stored != null && stored.reason() != null) {
                return stored;
            }
        } catch (IOException e) {
            fault = String.valueOf(e.getMessage()).lines().findFirst().orElse("");
        }
        return new Exclusion(Reason.plain(file() + " excludes the worker, but cannot be read: " + fault), true, nowMs);
    }

    /** Stores the exclusion, or removes the mark if it is null. */
    public void write(Exclusion exclusion) throws IOException {
        if (exclusion == null) {
            Disk.deleteDurably(file());
        } else {
            Disk.createFolders(nodeDir);
            Disk.replace(file(), JSON.writeValueAsString(exclusion) + "\n");
        }
    }
}

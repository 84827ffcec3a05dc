package org.steelworks.ops.run.plan;

import java.nio.file.Path;
import java.util.Optional;
import org.steelworks.core.aeron.AeronSettings;
import org.steelworks.gpu.plan.GpuBudget;

/**
 * The folder in which this machine's workers share memory.
 *
 * @param freeBytes 0 if sharing is off or the folder cannot be read
 */
public record SharedMemoryFolder(Path path, boolean enabled, long freeBytes) {
    public static SharedMemoryFolder ofThisMachine() {
        AeronSettings settings = AeronSettings.ofProcess();
        return new SharedMemoryFolder(
                settings.folder(),
                settings.shareMemory(),
                settings.shareMemory() ? settings.folder().toFile().getUsableSpace() : 0);
    }

    /** Returns a warning if the folder is too small for so many workers. See {@link MachineMemory#requiredSharedBytes}. */
    public Optional<String> warning(int workers, long requiredBytes) {
        return requiredBytes <= freeBytes || !enabled
                ? Optional.empty()
                : Optional.of(workers + " workers need " + GpuBudget.formatSize(requiredBytes)
                        + " of shared memory, and " + path + " has " + GpuBudget.formatSize(freeBytes)
                        + " free. They will copy gradients and weights, which is slower and takes more memory. Enlarge"
                        + " it with mount -o remount,size=SIZE, or with a container's --shm-size");
    }
}

package org.steelworks.ops.admin.cuda;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.steelworks.core.io.Disk;
import org.steelworks.gpu.bridge.CudaInstallation;
import org.steelworks.gpu.bridge.InstalledTorch;
import org.steelworks.ops.remote.hub.BlobLock;

/**
 * Sets Steelworks up for a PyTorch. A bridge gets its final name only after it has been loaded once, and the installation
 * is recorded last. A killed or failed attempt therefore leaves the previous installation as it was.
 *
 * @param root the folder of {@code steel gpu install}
 * @param notes receives a sentence before each slow part
 */
public record CudaInstaller(Path root, Compiler compiler, Consumer<String> notes) {
    static final String OTHER_DISK_HINT = "or set " + CudaInstallation.VARIABLE + " to a folder on another disk";

    private static final String UNFINISHED_PREFIX = "unfinished-";
    private static final Duration LOCK_INTERVAL = Duration.ofMillis(200);

    /** Finds the compiler, which only an installation with a new bridge needs. */
    @FunctionalInterface
    public interface Compiler {
        BridgeCompiler find() throws IOException;
    }

    /** Work that changes the root. */
    @FunctionalInterface
    private interface Change {
        void run() throws IOException;
    }

    /** Installs for a PyTorch that is on the disk. Returns false if nothing had to be done. */
    public boolean install(InstalledTorch torch) throws IOException {
        CudaInstallation installation = CudaInstallation.of(root, torch);
        // An intact installation needs no lock, so its root may be read-only.
        if (CudaInstallation.read(root).equals(Optional.of(installation)) && works(installation)) {
            return false;
        }
        exclusively(() -> {
            if (!works(installation)) {
                buildBridge(installation);
            }
            installation.write();
        });
        return true;
    }

    /** Downloads a PyTorch unless it is intact, and installs for it. Returns false if nothing had to be done. */
    public boolean install(TorchDownload download) throws IOException {
        boolean intact = download.isIntact();
        if (!intact) {
            // A missing compiler is reported before the long download.
            compiler.find();
            exclusively(download::fetchUnlessIntact);
        }
        return install(download.torch()) || !intact;
    }

    private static boolean works(CudaInstallation installation) throws IOException {
        return installation.problem().isEmpty()
                && BridgeCheck.failure(installation.bridge()).isEmpty();
    }

    private void buildBridge(CudaInstallation installation) throws IOException {
        BridgeCompiler found = compiler.find();
        InstalledTorch torch = installation.torch();
        notes.accept("Compiling the bridge for " + torch.build().name() + " with " + String.join(" ", found.command()));
        for (Path abandoned :
                Disk.list(root, path -> path.getFileName().toString().startsWith(UNFINISHED_PREFIX))) {
            Disk.delete(abandoned);
        }
        // The compiler of a killed installation may still be running, so each attempt has a new folder.
        Path unfinished = Files.createDirectory(root.resolve(UNFINISHED_PREFIX + UUID.randomUUID()));
        try {
            found.compile(installation, unfinished);
            Optional<String> failure = BridgeCheck.failure(unfinished);
            if (failure.isPresent()) {
                throw new IOException(torch.build().name() + " in " + torch.folder() + " cannot be loaded ("
                        + failure.get() + "); repair it, or run steel gpu install --download for a tested PyTorch");
            }
            Disk.delete(installation.bridge());
            Disk.publish(unfinished, installation.bridge());
        } finally {
            Disk.delete(unfinished);
        }
    }

    private void exclusively(Change change) throws IOException {
        try (BlobLock _ = awaitLock()) {
            change.run();
        } catch (FileSystemException e) {
            throw cannotWrite(root, e);
        }
    }

    static IOException cannotWrite(Path root, IOException cause) {
        return new IOException(
                "cannot install into " + root + " (" + cause.getMessage()
                        + "); check its free space and permissions and run the command again, " + OTHER_DISK_HINT,
                cause);
    }

    /** Each step of the holder has a deadline, and the lock ends with its process. */
    private BlobLock awaitLock() throws IOException {
        Path file = root.resolve("lock");
        Optional<BlobLock> lock = BlobLock.tryAcquire(file);
        if (lock.isEmpty()) {
            notes.accept("Waiting for another installation into " + root);
        }
        while (lock.isEmpty()) {
            LockSupport.parkNanos(LOCK_INTERVAL.toNanos());
            if (Thread.currentThread().isInterrupted()) {
                throw new InterruptedIOException("interrupted while waiting for " + file);
            }
            lock = BlobLock.tryAcquire(file);
        }
        return lock.get();
    }
}

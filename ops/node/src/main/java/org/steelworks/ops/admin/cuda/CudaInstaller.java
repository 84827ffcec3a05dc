package org.steelworks.ops.admin.cuda;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.steelworks.core.hub.HubException;
import org.steelworks.core.io.Disk;
import org.steelworks.gpu.tensor.CudaInstallation;
import org.steelworks.ops.remote.hub.BlobLock;
import org.steelworks.ops.remote.hub.Hub;
import org.steelworks.ops.remote.hub.HubProgress;
import org.steelworks.ops.remote.hub.PackageIndex;

/**
 * Downloads wheels and unpacks their libraries. A partial installation is never used, and installing again resumes it.
 */
public final class CudaInstaller {
    /** The file with the number of bytes that were unpacked. */
    private static final String SIZE_FILE = "unpacked-bytes";

    private static final String OTHER_DISK_HINT =
            "or set " + CudaInstallation.VARIABLE + " to a folder on another disk";

    /** Receives the progress of an installation. */
    public interface Progress extends HubProgress {
        default void downloaded(long bytesDone, long total) {}

        default void unpacked(long bytesDone, long total) {}
    }

    private record Source(PackageIndex index, URI address) {}

    private final CudaInstallation installation;
    private final List<Wheel> wheels;
    private final LongSupplier freeBytes;
    private final Path downloads;
    private final Path staging;
    private final long downloadBytes;
    private final long unpackedBytes;

    public CudaInstaller(CudaInstallation installation, List<Wheel> wheels, LongSupplier freeBytes) {
        this.installation = installation;
        this.wheels = List.copyOf(wheels);
        this.freeBytes = freeBytes;
        this.downloads = Path.of(installation.libraries() + ".downloads");
        this.staging = Path.of(installation.libraries() + ".unpacking");
        this.downloadBytes = wheels.stream().mapToLong(Wheel::bytes).sum();
        this.unpackedBytes = wheels.stream().mapToLong(Wheel::unpackedBytes).sum();
    }

    /** Returns whether the libraries are installed, with no file missing or truncated. */
    public boolean isIntact() throws IOException {
        Path size = installation.libraries().resolve(SIZE_FILE);
        // Earlier releases wrote no such file. Their build has exact pinned sizes.
        String expected = Files.isRegularFile(size) ? Files.readString(size) : Long.toString(unpackedBytes);
        return Files.exists(runtimeLink(installation.libraries()))
                && expected.equals(Long.toString(
                        bytesIn(installation.libraries()) - size.toFile().length()));
    }

    public void install(List<PackageIndex> indexes, Progress progress) throws IOException {
        Path root = installation.root();
        try {
            BlobLock lock = BlobLock.tryAcquire(Path.of(installation.libraries() + ".lock"))
                    .orElseThrow(() -> new HubException(
                            HubException.Kind.FAILED,
                            "another process is installing into " + root,
                            "wait until it ends"));
            try (lock) {
                Disk.delete(staging);
                requireSpace();
                download(indexes, progress);
                unpack(progress);
                Disk.delete(downloads);
            }
        } catch (HubException e) {
            throw e;
        } catch (IOException e) {
            throw new IOException(
                    "cannot install into " + root + " (" + e.getMessage()
                            + "); check its free space and permissions and run the command again, " + OTHER_DISK_HINT,
                    e);
        }
    }

    private void requireSpace() throws IOException {
        long needed = downloadBytes - bytesIn(downloads) + unpackedBytes;
        long free = freeBytes.getAsLong();
        if (free < needed) {
            throw new HubException(
                    HubException.Kind.FAILED,
                    "the installation needs " + Hub.formatSize(needed) + " in " + installation.root() + ", but only "
                            + Hub.formatSize(free) + " are free",
                    "free some space, " + OTHER_DISK_HINT);
        }
    }

    private void download(List<PackageIndex> indexes, Progress progress) throws IOException {
        // Locate all wheels first, so that an incomplete mirror is reported before the long download.
        Map<Wheel, Source> sources = new HashMap<>();
        for (Wheel wheel : wheels) {
            sources.put(wheel, locate(wheel, indexes, progress));
        }
        List<String> hosts = sources.values().stream()
                .map(source -> source.index().name())
                .distinct()
                .toList();
        progress.note("Downloading " + Hub.formatSize(downloadBytes) + " from " + String.join(" and ", hosts));
        long bytesDone = 0;
        for (Wheel wheel : wheels) {
            long bytesBefore = bytesDone;
            Source source = sources.get(wheel);
            source.index()
                    .download(
                            source.address(),
                            downloads.resolve(wheel.name()),
                            wheel.bytes(),
                            wheel.sha256(),
                            progress,
                            wheelBytesDone -> progress.downloaded(bytesBefore + wheelBytesDone, downloadBytes));
            bytesDone += wheel.bytes();
        }
    }

    private static Source locate(Wheel wheel, List<PackageIndex> indexes, Progress progress) throws HubException {
        List<HubException> failures = new ArrayList<>();
        for (PackageIndex index : indexes) {
            try {
                return new Source(index, index.locate(wheel.name(), progress));
            } catch (HubException e) {
                failures.add(e);
            }
        }
        throw new HubException(
                HubException.Kind.FAILED,
                String.join(
                        ", and ", failures.stream().map(HubException::reason).toList()),
                failures.get(wheel.isOnPypi() ? 0 : failures.size() - 1).advice());
    }

    private void unpack(Progress progress) throws IOException {
        progress.note("Unpacking " + Hub.formatSize(unpackedBytes) + " into " + installation.root());
        try {
            long bytesDone = 0;
            for (Wheel wheel : wheels) {
                wheel.unpack(downloads, staging);
                bytesDone += wheel.unpackedBytes();
                progress.unpacked(bytesDone, unpackedBytes);
            }
            Disk.sync(Files.writeString(staging.resolve(SIZE_FILE), Long.toString(bytesIn(staging))));
            Path link = runtimeLink(staging);
            Files.createDirectories(link.getParent());
            Files.createSymbolicLink(link, Path.of("../nvidia/cuda_runtime/lib/libcudart.so.12"));
            Disk.delete(installation.libraries());
            Disk.rename(staging, installation.libraries());
        } finally {
            Disk.delete(staging);
        }
    }

    /**
     * The symlink through which DJL loads the CUDA runtime to count GPUs. The launcher adds its folder to
     * {@code LD_LIBRARY_PATH}.
     */
    private static Path runtimeLink(Path libraries) {
        return libraries.resolve("runtime/libcudart.so");
    }

    private static long bytesIn(Path folder) throws IOException {
        if (!Files.isDirectory(folder)) {
            return 0;
        }
        try (Stream<Path> files = Files.walk(folder)) {
            return files.filter(file -> Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS))
                    .mapToLong(file -> file.toFile().length())
                    .sum();
        }
    }
}

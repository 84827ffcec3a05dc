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
import org.steelworks.gpu.bridge.InstalledTorch;
import org.steelworks.gpu.bridge.TorchBuild;
import org.steelworks.ops.remote.hub.Hub;
import org.steelworks.ops.remote.hub.HubProgress;
import org.steelworks.ops.remote.hub.PackageIndex;

/** Downloads the pinned PyTorch without Python. A partial download is never used, and the next attempt resumes it. */
public final class TorchDownload {
    /** The build in {@code wheels.txt}. */
    public static final TorchBuild BUILD = new TorchBuild(
            "2.11.0+cu130",
            "70d99e998b4955e0049d13a98d77ae1b14db1f45",
            "13.0",
            List.of("sm_75", "sm_80", "sm_86", "sm_90", "sm_100", "sm_120"));

    /** Reads the package indexes. An intact download needs none. */
    @FunctionalInterface
    public interface Indexes {
        List<PackageIndex> read() throws IOException;
    }

    /** Receives the progress of an installation. */
    public interface Progress extends HubProgress {
        default void downloaded(long bytesDone, long total) {}

        default void unpacked(long bytesDone, long total) {}
    }

    private record Source(PackageIndex index, URI address) {}

    private final Path root;
    private final List<Wheel> wheels;
    private final Indexes indexes;
    private final LongSupplier freeBytes;
    private final Progress progress;
    private final Path packages;
    private final Path downloads;
    private final Path staging;
    private final long downloadBytes;
    private final long unpackedBytes;

    /** @param root the folder of {@code steel gpu install} */
    public TorchDownload(Path root, List<Wheel> wheels, Indexes indexes, LongSupplier freeBytes, Progress progress) {
        this.root = root;
        this.wheels = List.copyOf(wheels);
        this.indexes = indexes;
        this.freeBytes = freeBytes;
        this.progress = progress;
        this.packages = root.resolve("torch-" + BUILD.version().replace('+', '-'));
        this.downloads = Path.of(packages + ".downloads");
        this.staging = Path.of(packages + ".unpacking");
        this.downloadBytes = wheels.stream().mapToLong(Wheel::bytes).sum();
        this.unpackedBytes = wheels.stream().mapToLong(Wheel::unpackedBytes).sum();
    }

    /** Returns whether the files are there, with none missing or truncated. */
    boolean isIntact() throws IOException {
        return bytesIn(packages) == unpackedBytes;
    }

    InstalledTorch torch() {
        Path folder = packages.resolve("torch");
        return new InstalledTorch(
                BUILD, "", folder, List.of(folder.resolve("lib"), packages.resolve("nvidia/cu13/lib")));
    }

    /** Only one process may call this at a time. */
    void fetchUnlessIntact() throws IOException {
        if (isIntact()) {
            return;
        }
        List<PackageIndex> sources = indexes.read();
        try {
            Disk.delete(staging);
            requireSpace();
            download(sources);
            unpack();
            Disk.delete(downloads);
        } catch (HubException e) {
            throw e;
        } catch (IOException e) {
            throw CudaInstaller.cannotWrite(root, e);
        }
    }

    private void requireSpace() throws IOException {
        long needed = downloadBytes - bytesIn(downloads) + unpackedBytes;
        long free = freeBytes.getAsLong();
        if (free < needed) {
            throw new HubException(
                    HubException.Kind.FAILED,
                    "the installation needs " + Hub.formatSize(needed) + " in " + root + ", but only "
                            + Hub.formatSize(free) + " are free",
                    "free some space, " + CudaInstaller.OTHER_DISK_HINT);
        }
    }

    private void download(List<PackageIndex> indexes) throws IOException {
        // Locate all wheels first, so that an incomplete mirror is reported before the long download.
        Map<Wheel, Source> sources = new HashMap<>();
        for (Wheel wheel : wheels) {
            sources.put(wheel, locate(wheel, indexes));
        }
        List<String> hosts = sources.values().stream()
                .map(source -> source.index().name())
                .distinct()
                .toList();
        progress.note("Downloading " + BUILD.name() + " (" + Hub.formatSize(downloadBytes) + ") from "
                + String.join(" and ", hosts));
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

    private Source locate(Wheel wheel, List<PackageIndex> indexes) throws HubException {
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
                failures.getFirst().advice());
    }

    private void unpack() throws IOException {
        progress.note("Unpacking " + Hub.formatSize(unpackedBytes) + " into " + root);
        try {
            long bytesDone = 0;
            for (Wheel wheel : wheels) {
                wheel.unpack(downloads, staging);
                bytesDone += wheel.unpackedBytes();
                progress.unpacked(bytesDone, unpackedBytes);
            }
            Disk.delete(packages);
            Disk.publish(staging, packages);
        } finally {
            Disk.delete(staging);
        }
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

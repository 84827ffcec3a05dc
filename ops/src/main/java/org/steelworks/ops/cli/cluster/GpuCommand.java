package org.steelworks.ops.cli.cluster;

import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.steelworks.core.io.Disk;
import org.steelworks.gpu.bridge.CudaInstallation;
import org.steelworks.gpu.bridge.InstalledTorch;
import org.steelworks.gpu.bridge.TorchBuild;
import org.steelworks.gpu.tensor.GpuSetup;
import org.steelworks.ops.admin.cuda.BridgeCompiler;
import org.steelworks.ops.admin.cuda.CudaInstaller;
import org.steelworks.ops.admin.cuda.IndexSettings;
import org.steelworks.ops.admin.cuda.TorchChoice;
import org.steelworks.ops.admin.cuda.TorchDownload;
import org.steelworks.ops.admin.cuda.Wheel;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.cli.console.Invocation;
import org.steelworks.ops.cli.console.ProgressLine;
import org.steelworks.ops.remote.hub.Hub;
import org.steelworks.ops.remote.hub.HubSettings;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code steel gpu}: sets up this machine's NVIDIA GPUs. */
@Command(
        name = "gpu",
        description = "Set up this machine's NVIDIA GPUs.",
        mixinStandardHelpOptions = true,
        synopsisSubcommandLabel = "install")
public final class GpuCommand implements Runnable {
    @Spec
    private CommandSpec spec;

    @Override
    public void run() {
        throw new ParameterException(spec.commandLine(), "missing subcommand: install");
    }

    @Command(
            name = "install",
            description = "Set Steelworks up for the PyTorch that this machine has, or download one.",
            mixinStandardHelpOptions = true,
            footer = {
                "",
                "Uses the PyTorch of python3 if it is 2.11 or newer and for CUDA 12 or 13. Otherwise it downloads a tested"
                        + " one from the package mirror that is configured for pip or uv. It then compiles a small library,"
                        + " which needs g++ and a JDK, but no GPU. Installs into STEEL_CUDA_DIR (default:"
                        + " ~/.local/share/steelworks/cuda). Run it again to resume or repair an installation, and after an"
                        + " upgrade of PyTorch or Steelworks."
            })
    int install(
            @Option(
                            names = "--python",
                            paramLabel = "PATH",
                            description = "Use the PyTorch of this Python, or of this virtual environment.")
                    String python,
            @Option(names = "--download", description = "Use the tested PyTorch, even if python3 has one.")
                    boolean download,
            @Option(
                            names = "--force",
                            description = "Install even if this machine's GPU or driver cannot run that PyTorch.")
                    boolean force)
            throws IOException {
        if (python != null && (download || python.isBlank())) {
            throw new CommandFailure(CommandFailure.USAGE, "give either --python with a path, or --download");
        }
        if (!System.getProperty("os.arch").equals("amd64")) {
            throw new CommandFailure(
                    CommandFailure.FAILED, "GPUs are supported only on x86-64; use the CPU on this machine");
        }
        Path root = CudaInstallation.rootFromEnvironment()
                .filter(folder -> !folder.toString().contains(":"))
                .orElseThrow(() -> new CommandFailure(
                        CommandFailure.USAGE,
                        "set " + CudaInstallation.VARIABLE + " to a folder without a colon in its path"));
        Optional<InstalledTorch> previous = CudaInstallation.read(root).map(CudaInstallation::torch);
        TorchChoice choice = new TorchChoice(build -> force ? Optional.empty() : whyNotHere(build));
        boolean changed;
        try (InstallProgress progress = new InstallProgress(Invocation.of(spec))) {
            Optional<InstalledTorch> found = python != null
                    ? Optional.of(choice.named(python))
                    : choice.firstUsable(download ? List.of() : usualPythons(previous), progress::note);
            CudaInstaller installer = new CudaInstaller(
                    root,
                    () -> BridgeCompiler.find(System.getenv(), Path.of(System.getProperty("java.home"))),
                    progress::note);
            if (found.isEmpty()) {
                choice.requireRunnable(TorchDownload.BUILD);
            }
            changed = found.isPresent() ? installer.install(found.get()) : installer.install(download(root, progress));
        }
        report(CudaInstallation.read(root).orElseThrow(), previous, changed);
        return 0;
    }

    /** A machine without a working driver can install any build. */
    private static Optional<String> whyNotHere(TorchBuild build) {
        return Optional.of(GpuSetup.detectFor(build))
                .filter(setup -> setup.count() > 0 && !setup.ready())
                .map(GpuSetup::problem);
    }

    private static List<String> usualPythons(Optional<InstalledTorch> previous) {
        return Stream.concat(Stream.of("python3"), previous.map(InstalledTorch::python).stream())
                .filter(python -> !python.isEmpty())
                .toList();
    }

    private static TorchDownload download(Path root, InstallProgress progress) throws IOException {
        return new TorchDownload(
                root,
                Wheel.pinned(),
                () -> IndexSettings.read(HubSettings.ofProcess(), Path.of("/etc")),
                () -> Disk.freeBytes(root),
                progress);
    }

    private void report(CudaInstallation installation, Optional<InstalledTorch> previous, boolean changed) {
        PrintWriter out = spec.commandLine().getOut();
        TorchBuild build = installation.torch().build();
        out.println("GPU support is " + (changed ? "now" : "already") + " installed in " + installation.root());
        out.println("It uses " + build.name() + " in " + installation.torch().folder());
        previous.map(InstalledTorch::build)
                .filter(old -> !old.equals(build))
                .ifPresent(old ->
                        out.println("A GPU run that began with " + old.name() + " continues with --new-chapter."));
        GpuSetup setup = GpuSetup.detect();
        out.println(
                setup.ready()
                        ? "Test the GPU with: steel doctor --gpu"
                        : "No GPU can be used here yet: " + setup.problem());
    }

    private static final class InstallProgress implements TorchDownload.Progress, AutoCloseable {
        private final Invocation invocation;
        private final ProgressLine downloading;
        private ProgressLine unpacking;

        InstallProgress(Invocation invocation) {
            this.invocation = invocation;
            this.downloading = invocation.progress("downloading");
        }

        @Override
        public void downloaded(long done, long total) {
            downloading.show(done, total, Hub.formatSize(done) + " of " + Hub.formatSize(total));
        }

        @Override
        public void unpacked(long done, long total) {
            if (unpacking == null) {
                unpacking = invocation.progress("unpacking");
            }
            unpacking.show(done, total, Hub.formatSize(done) + " of " + Hub.formatSize(total));
        }

        @Override
        public void note(String sentence) {
            close();
            invocation.note(sentence);
        }

        @Override
        public void close() {
            downloading.close();
            if (unpacking != null) {
                unpacking.close();
            }
        }
    }
}

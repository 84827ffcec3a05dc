package org.steelworks.ops.cli.cluster;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.steelworks.core.io.Disk;
import org.steelworks.gpu.tensor.CudaBuild;
import org.steelworks.gpu.tensor.CudaDriver;
import org.steelworks.gpu.tensor.CudaInstallation;
import org.steelworks.gpu.tensor.GpuSetup;
import org.steelworks.ops.admin.cuda.CudaInstaller;
import org.steelworks.ops.admin.cuda.IndexSettings;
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
            description = "Download and install the CUDA build of libtorch that this machine's GPUs need.",
            mixinStandardHelpOptions = true,
            footer = {
                "",
                "Uses the package mirror that is configured for pip or uv. Installs into STEEL_CUDA_DIR"
                        + " (default: ~/.local/share/steelworks/cuda). Run it again to resume or repair an installation."
            })
    int install(
            @Option(
                            names = "--force",
                            description = "Install even without a usable GPU, such as for a container image.")
                    boolean force,
            @Option(
                            names = "--cuda",
                            paramLabel = "VERSION",
                            description =
                                    "12.6 or 12.8 (default: 12.8 for a card with a compute capability above 9.0, otherwise 12.6).")
                    String cudaVersion)
            throws IOException {
        Path root = CudaInstallation.rootFromEnvironment()
                .filter(candidate -> !candidate.toString().matches(".*[:;].*"))
                .orElseThrow(() -> new CommandFailure(
                        CommandFailure.USAGE,
                        "set " + CudaInstallation.VARIABLE + " to a folder without : or ; in its path"));
        if (!force) {
            requireUsableGpu();
        }
        for (CudaBuild build : cudaVersion == null ? neededBuilds() : List.of(namedBuild(cudaVersion))) {
            installBuild(new CudaInstallation(root, build));
        }
        spec.commandLine()
                .getOut()
                .println(
                        GpuSetup.Build.detect().isManual()
                                ? "PYTORCH_LIBRARY_PATH overrides them. To use them, unset it and PYTORCH_FLAVOR."
                                : "Test the GPU with: steel doctor --gpu");
        return 0;
    }

    private void installBuild(CudaInstallation installation) throws IOException {
        CudaInstaller installer = new CudaInstaller(
                installation, Wheel.pinned(installation.build()), () -> Disk.freeBytes(installation.root()));
        boolean intact = installer.isIntact();
        if (!intact) {
            try (InstallProgress progress = new InstallProgress(Invocation.of(spec))) {
                installer.install(
                        IndexSettings.read(HubSettings.ofProcess(), Path.of("/etc"), installation.build()), progress);
            }
        }
        spec.commandLine()
                .getOut()
                .println("The CUDA libraries are " + (intact ? "already" : "now") + " installed in "
                        + installation.root() + " (CUDA " + installation.build().cudaVersion() + ")");
    }

    /** Returns the preferred build of each visible card. A machine without a usable one gets the build on PyPI. */
    private static List<CudaBuild> neededBuilds() {
        return GpuSetup.detectForBuild(GpuSetup.Build.INSTALLED).ready()
                ? CudaDriver.capabilities().stream()
                        .flatMap(card -> CudaBuild.supporting(card).stream().limit(1))
                        .distinct()
                        .toList()
                : List.of(CudaBuild.CU126);
    }

    private static CudaBuild namedBuild(String cudaVersion) {
        return Stream.of(CudaBuild.values())
                .filter(build -> build.cudaVersion().equals(cudaVersion))
                .findFirst()
                .orElseThrow(() -> new CommandFailure(
                        CommandFailure.USAGE, "--cuda " + cudaVersion + ": there is no such build; give 12.6 or 12.8"));
    }

    private static void requireUsableGpu() {
        if (!System.getProperty("os.arch").equals("amd64")) {
            throw new CommandFailure(
                    CommandFailure.FAILED, "the CUDA libraries are for x86-64 only; use the CPU on this machine");
        }
        GpuSetup setupAfterInstall = GpuSetup.detectForBuild(GpuSetup.Build.INSTALLED);
        if (!setupAfterInstall.ready()) {
            throw new CommandFailure(
                    CommandFailure.FAILED,
                    setupAfterInstall.problem() + ", or add --force to install for another machine");
        }
    }

    private static final class InstallProgress implements CudaInstaller.Progress, AutoCloseable {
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

package org.steelworks.gpu.bridge;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.io.Disk;

class CudaInstallationTest {
    private static final TorchBuild BUILD = new TorchBuild("2.11.0+cu130", "abc", "13.0", List.of("sm_80", "sm_90"));

    @TempDir
    private Path folder;

    private CudaInstallation install(String packages, String python) throws IOException {
        Path torch = folder.resolve(packages).resolve("torch");
        Files.writeString(Files.createDirectories(torch.resolve("lib")).resolve("libtorch_cpu.so"), "code");
        Files.writeString(torch.resolve("version.py"), "__version__ = '2.11.0+cu130'");
        CudaInstallation installation = CudaInstallation.of(
                folder.resolve("root"), new InstalledTorch(BUILD, python, torch, List.of(torch.resolve("lib"))));
        Files.createFile(Files.createDirectories(installation.bridge()).resolve(CudaInstallation.BRIDGE_FILE));
        installation.write();
        return installation;
    }

    @Test
    void readsWhatItWrote() throws IOException {
        CudaInstallation written = install("my env #1 = 环境\\", "/my env/bin/python");

        assertThat(CudaInstallation.read(written.root())).contains(written);
        assertThat(written.problem()).isEmpty();
    }

    @Test
    void aDownloadWorksInAnotherPlace() throws IOException {
        install("root/downloaded", "");

        Path moved = Files.move(folder.resolve("root"), folder.resolve("moved"));

        CudaInstallation installation = CudaInstallation.read(moved).orElseThrow();
        assertThat(installation.torch().library("libtorch_cpu.so"))
                .contains(moved.resolve("downloaded/torch/lib/libtorch_cpu.so"));
        assertThat(installation.problem()).isEmpty();
    }

    @Test
    void noticesAnotherVersionAnotherBuildOfItAndItsRemoval() throws IOException {
        for (String file : List.of("version.py", "lib/libtorch_cpu.so", "")) {
            CudaInstallation installation = install("env", "/env/python");
            Path changed = installation.torch().folder().resolve(file);
            if (file.isEmpty()) {
                Disk.delete(changed);
            } else {
                Files.writeString(changed, "something else");
            }

            assertThat(installation.problem().orElseThrow())
                    .contains("PyTorch 2.11.0 for CUDA 13.0", "upgraded", "run steel gpu install --python /env/python");
            Disk.delete(installation.bridge());
        }
    }

    @Test
    void asksForAnInstallationIfTheBridgeOfThisReleaseIsMissing() throws IOException {
        CudaInstallation installation = install("root/downloaded", "");

        Files.move(installation.bridge(), installation.root().resolve("bridge-2.11.0-000000000000"));

        assertThat(installation.problem().orElseThrow()).contains("this release", "steel gpu install --download");
    }

    @Test
    void aDamagedRecordCountsAsNoInstallation() throws IOException {
        Path root = install("env", "python").root();
        for (String text : List.of("", "version=\\u12", "version=2.11.0\ncuda=13.0\nfolder=\\u0000")) {
            Files.writeString(root.resolve("pytorch.properties"), text);

            assertThat(CudaInstallation.read(root)).isEmpty();
        }
    }
}

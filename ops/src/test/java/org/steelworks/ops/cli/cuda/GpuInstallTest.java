package org.steelworks.ops.cli.cuda;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.io.Disk;

/** Tests what {@code steel gpu install} refuses. A real Python imports a package that only poses as PyTorch. */
@Tag("needs-python")
@Timeout(120)
class GpuInstallTest {
    @TempDir
    private Path folder;

    private InstallMachine machine;

    @BeforeEach
    void hideTheMachinesOwnTools() {
        machine = new InstallMachine(folder);
        machine.environment.putAll(
                Map.of("PYTHONPATH", folder.resolve("site").toString(), "CUDA_VISIBLE_DEVICES", "", "CXX", "true"));
    }

    private void writeTorch(String version, String cuda, String code) throws IOException {
        Path torch = Files.createDirectories(folder.resolve("site/torch/lib")).getParent();
        Files.writeString(torch.resolve("version.py"), "cuda = " + cuda);
        Files.writeString(
                torch.resolve("__init__.py"), "from . import version\n__version__ = '" + version + "'\n" + code);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            2.12.0+cpu | None | print('noise', end='') | PyTorch 2.12.0, which python3 has, was built without CUDA
            2.10.0 | '12.8' | pass | PyTorch 2.10.0 for CUDA 12.8, which python3 has, is older than 2.11
            2.11.0 | '13.0' | raise OSError('no libcudnn') | python3 cannot import PyTorch (OSError: no libcudnn)
            """)
    void refusesANamedPyTorchThatItCannotUse(String version, String cuda, String code, String cause) throws Exception {
        writeTorch(version, cuda, code);

        assertThat(machine.run(1, "gpu", "install", "--python", "python3"))
                .contains(cause, "PyTorch 2.11 or newer for CUDA 12 or 13", "--download");
        assertThat(machine.root()).doesNotExist();
    }

    @Test
    void refusesAMissingPythonConflictingOptionsAndAnUnusableFolder() throws Exception {
        assertThat(machine.run(1, "gpu", "install", "--python", folder))
                .contains(folder.resolve("bin/python") + " is not a program", "name a Python");
        assertThat(machine.run(2, "gpu", "install", "--python", "python3", "--download"))
                .contains("either --python");
        machine.environment.put("STEEL_CUDA_DIR", folder.resolve("a:b").toString());
        assertThat(machine.run(2, "gpu", "install")).contains("without a colon");
    }

    @Test
    void turnsToTheDownloadIfPython3HasNoUsablePyTorch() throws Exception {
        writeTorch("2.7.1", "'12.6'", "");
        // A module in the working folder must not be imported.
        Files.writeString(folder.resolve("json.py"), "raise SystemExit('imported')");
        HttpServer emptyIndex = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        emptyIndex.start();
        try {
            String url = "http://127.0.0.1:" + emptyIndex.getAddress().getPort();
            machine.environment.putAll(Map.of("PIP_CONFIG_FILE", "/dev/null", "PIP_INDEX_URL", url));
            machine.environment.putAll(Map.of("PIP_EXTRA_INDEX_URL", "", "UV_INDEX", "", "UV_EXTRA_INDEX_URL", ""));

            assertThat(machine.run(1, "gpu", "install"))
                    .contains("is older than 2.11", "add --python PATH", "does not offer nvidia_cublas-13");
        } finally {
            emptyIndex.stop(0);
        }
    }

    @Test
    void asksForACompilerBeforeItDownloadsAnything() throws Exception {
        machine.environment.put("CXX", "no-such-compiler");

        assertThat(machine.run(1, "gpu", "install", "--download"))
                .contains("a compiler for C++20", "CXX=no-such-compiler", "apt-get install g++");
        assertThat(machine.root()).doesNotExist();
    }

    @Test
    void aFailedCompilationLeavesOnlyItsLog() throws Exception {
        writeTorch("2.99.0", "'13.9'", "");
        Path compiler = Files.writeString(
                folder.resolve("c++"), "case $* in *c++23*) exit 1 ;; *-shared*) echo 'error: no JIT'; exit 1 ;; esac");
        machine.environment.put("CXX", "sh " + compiler);

        assertThat(machine.run(1, "gpu", "install"))
                .contains("-std=c++20", "cannot compile the bridge for PyTorch 2.99.0", "error: no JIT", "--download");
        assertThat(Disk.list(machine.root()))
                .containsExactly(
                        machine.root().resolve("compiler.log"), machine.root().resolve("lock"));
    }
}

package org.steelworks.gpu.kernel.source;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.gpu.bridge.CudaInstallation;
import org.steelworks.gpu.fixture.KeptKernels;
import org.steelworks.gpu.kernel.KernelLibrary;

/**
 * Compares the inlined graphs of the current and the released kernels. Only equal operators and arguments prove that a
 * GPU computes the same bits. Reading a graph needs the PyTorch that the stand-in for a GPU installs.
 */
@Tag("cuda")
@Tag("stand-in")
class CudaKernelGraphsSystemTest {
    @TempDir
    private Path dir;

    @Test
    void shouldRunTheReleasedOperatorsWithTheReleasedArguments() throws Exception {
        KernelSource current = KernelLibrary.kernelSource();
        Set<String> kernels = new TreeSet<>(current.kernels().keySet());
        kernels.retainAll(KeptKernels.released().kernels().keySet());
        ReleasedKernelNamesTest.kernelsOfAllRuns()
                .forEach(used -> assertThat(kernels).containsAll(ReleasedKernelNamesTest.released(used)));

        assertThat(compare(current, kernels))
                .isEqualTo(kernels.size() + " of " + kernels.size() + " kernels are equal");
    }

    @Test
    void shouldNoticeAnotherArgumentOperatorOrderOrBranch() throws Exception {
        Map<String, String> edited = KernelLibrary.kernelSource().kernels();
        edited.computeIfPresent("head_alternatives", (name, text) -> text.replace("256", "255"));
        edited.computeIfPresent("added", (name, text) -> text.replace("a.detach() + b", "a.detach() - b"));
        edited.computeIfPresent("muon_gram", (name, text) -> text.replace(" > ", " >= "));
        edited.computeIfPresent(
                "rms_norm_backward",
                (name, text) -> text.replace("mul_(weight).mul_(rstd)", "mul_(rstd).mul_(weight)"));
        List<String> kernels =
                List.of("head_alternatives", "added", "muon_orthogonalize", "head_norm_backward", "leaf");

        assertThat(compare(KernelSource.of(edited), kernels)).endsWith("1 of 5 kernels are equal");
    }

    private String compare(KernelSource source, Collection<String> kernels) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of(
                CudaInstallation.find().orElseThrow().torch().python(),
                "../tools/compare_kernel_graphs.py",
                Files.write(dir.resolve("released.pt"), KernelArchive.bytes(KeptKernels.released()))
                        .toString(),
                Files.write(dir.resolve("current.pt"), KernelArchive.bytes(source))
                        .toString()));
        command.addAll(kernels);
        Path errors = dir.resolve("errors.txt");
        Process process =
                new ProcessBuilder(command).redirectError(errors.toFile()).start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8).strip();
        process.waitFor();
        assertThat(output).as("%s", Files.readString(errors)).contains("kernels are equal");
        return output;
    }
}

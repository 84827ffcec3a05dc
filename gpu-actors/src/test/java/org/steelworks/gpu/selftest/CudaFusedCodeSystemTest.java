package org.steelworks.gpu.selftest;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.jna.Library;
import com.sun.jna.NativeLibrary;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.gpu.bridge.CudaInstallation;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.kernel.Nf4Kernel;
import org.steelworks.gpu.tensor.Libtorch;
import org.steelworks.gpu.tensor.Nvrtc;

/** Compiles the fused kernels with the real NVRTC of CUDA 12 and 13, and inspects the instructions. */
@Tag("cuda")
@Tag("stand-in")
class CudaFusedCodeSystemTest {
    private static final int RTLD_NOW_AND_LOCAL = 2;
    private static final Pattern INSTRUCTION = Pattern.compile("(?m)^\\s+(?:@!?%p\\d+\\s+)?([a-z][a-z0-9.]*)[\\s;].*");

    /** Integer arithmetic, moves, comparisons and branches, whose results are exact. */
    private static final Pattern EXACT = Pattern.compile(
            "(add|sub|mul|mad|div|rem|neg|min|max|shl|shr|and|or|xor|not|bfe|bfi|prmt)(\\.(lo|hi|wide))?\\.([sub](16|32|64)|pred)"
                    + "|(mov|selp|setp\\.\\w+)\\.([subf](16|32|64)|pred)|neg\\.f32|cvt\\.[su]\\d+\\.[su]\\d+|cvt\\.rzi\\.s32\\.f32"
                    + "|cvta\\.to\\.global\\.u64|bra(\\.uni)?|ret");

    /** Without .rn, the assembler could fuse a product with a sum. With .ftz or .approx, the bits would differ. */
    private static final Pattern CORRECTLY_ROUNDED =
            Pattern.compile("(add|sub|mul|fma|div|rcp|sqrt)\\.rn\\.f32|cvt\\.rn\\.f32\\.[su]32");

    /** Neither shared nor local memory, and no atomic operation. */
    private static final Pattern MEMORY =
            Pattern.compile("(ld\\.param|ld\\.global|st\\.global)(\\.v[24])?\\.[subf]\\d+");

    private static final String SHUFFLE = "shfl.sync.bfly.b32";

    @ParameterizedTest
    @ValueSource(ints = {12, 13})
    void theKernelsCompileForEveryCardWithExactOperationsAndNoSharedState(int cuda) {
        Nvrtc compiler = compilerOf(cuda);

        for (int card : cards(cuda, compiler)) {
            for (String variant : List.of("ALIGNED=1", "ALIGNED=0")) {
                Nvrtc.Program program =
                        compiler.compile(KernelLibrary.fusedSource().text(), card, variant);

                assertThat(program.cubin()).startsWith(0x7f, 'E', 'L', 'F');
                assertThat(violations(program.ptx()))
                        .as("sm_%d with %s", card, variant)
                        .isEmpty();
                assertThat(program.ptx()).contains(SHUFFLE, "fma.rn.f32").doesNotContain(".shared", ".local");
                assertThat(Pattern.compile("\\.param \\.align 8 \\.b8 \\w+\\[(\\d+)]")
                                .matcher(program.ptx())
                                .results()
                                .map(size -> size.group(1)))
                        .as("the size of a tensor, as the launcher writes it")
                        .containsOnly("48");
                assertThat(program.ptx().contains("ld.global.v4")).isEqualTo(variant.endsWith("1"));
            }
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {12, 13})
    void theKernelForNf4CompilesForEveryCardAndWritesAQuadWithOneInstruction(int cuda) {
        Nvrtc compiler = compilerOf(cuda);

        for (int card : cards(cuda, compiler)) {
            for (String variant : List.of("ALIGNED=1", "ALIGNED=0")) {
                Nvrtc.Program program = compiler.compile(Nf4Kernel.source().text(), card, variant);

                assertThat(program.cubin()).startsWith(0x7f, 'E', 'L', 'F');
                assertThat(violations(program.ptx()))
                        .as("sm_%d with %s", card, variant)
                        .isEmpty();
                assertThat(program.ptx()).contains("mul.rn.f32").doesNotContain(".shared", ".local");
                if (variant.endsWith("1")) {
                    assertThat(Pattern.compile("st\\.global\\S+")
                                    .matcher(program.ptx())
                                    .results()
                                    .map(MatchResult::group))
                            .as("the stores for sm_%d", card)
                            .containsOnly("st.global.v4.f32", "st.global.v2.u32");
                }
            }
        }
    }

    private static List<Integer> cards(int cuda, Nvrtc compiler) {
        List<Integer> cards = compiler.architectures();
        assertThat(cards).contains(cuda == 12 ? 50 : 75, 80, 86, 89, 90, 100, 120);
        return cards;
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            return 1.0f / (1.0f + exponential(-x)); | return 1.0f / (1.0f + expf(-x)); | ex2.approx
            memory<float>(tensor, {at.outer, at.inner, 0}) = value; | atomicAdd((float*) tensor.data, value); | atom.global
            x += __shfl_xor_sync(0xffffffff, | x += __shfl_xor_sync(0xffff, | a part of the warp
            float squares = 0.0f; | __shared__ volatile float s; s = eps; float squares = s; | shared
            """)
    void theInspectionFindsWhatTheRulesForbid(String text, String replacement, String finding) {
        String source = KernelLibrary.fusedSource().text();
        assertThat(source).contains(text);

        String ptx = compilerOf(13)
                .compile(source.replace(text, replacement), 90, "ALIGNED=1")
                .ptx();

        assertThat(violations(ptx)).anyMatch(violation -> violation.contains(finding));
    }

    private static Set<String> violations(String ptx) {
        Set<String> violations = new TreeSet<>();
        Map<String, String> constants = new HashMap<>();
        INSTRUCTION.matcher(ptx).results().forEach(instruction -> {
            String name = instruction.group(1);
            String[] words = instruction.group().strip().split("[\\s,;]+", -1);
            if (name.startsWith("mov.")) {
                constants.put(words[1], words[2]);
            }
            if (name.equals(SHUFFLE)) {
                // The operands end with the distance, the highest lane and the mask of lanes.
                List<String> last = Stream.of(words[3], words[4], words[5])
                        .map(word -> constants.getOrDefault(word, word))
                        .toList();
                if (!last.get(0).matches("1|2|4|8|16") || !last.subList(1, 3).equals(List.of("31", "-1"))) {
                    violations.add("a shuffle in a part of the warp, or at a varying distance: " + last);
                }
            } else if (Stream.of(EXACT, CORRECTLY_ROUNDED, MEMORY)
                    .noneMatch(allowed -> allowed.matcher(name).matches())) {
                violations.add(name);
            }
        });
        return violations;
    }

    private static Nvrtc compilerOf(int cuda) {
        Path library = cuda == 12
                ? Path.of(System.getenv("STAND_IN_NVRTC_12"), "nvidia/cuda_nvrtc/lib/libnvrtc.so.12")
                : CudaInstallation.find()
                        .orElseThrow()
                        .torch()
                        .library("libnvrtc.so.13")
                        .orElseThrow();
        // The bridge loads the compiler's second file.
        Libtorch.load();
        return new Nvrtc(
                NativeLibrary.getInstance(library.toString(), Map.of(Library.OPTION_OPEN_FLAGS, RTLD_NOW_AND_LOCAL)));
    }
}

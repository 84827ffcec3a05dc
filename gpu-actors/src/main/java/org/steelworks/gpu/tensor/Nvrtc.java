package org.steelworks.gpu.tensor;

import com.sun.jna.Native;
import com.sun.jna.NativeLibrary;
import com.sun.jna.Pointer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** NVIDIA's run-time compiler, which comes with the CUDA build of libtorch. Thread-safe. */
public final class Nvrtc {
    /** Every operation is rounded correctly and by itself, and subnormal numbers are kept. */
    private static final List<String> EXACT_ARITHMETIC =
            List.of("--fmad=false", "--prec-div=true", "--prec-sqrt=true", "--ftz=false");

    /**
     * A compiled source.
     *
     * @param cubin machine code. Unlike PTX, it also loads with a driver that is older than the compiler.
     */
    public record Program(byte[] cubin, String ptx) {}

    /** The compute capabilities of Tegra systems. Thor has 10.1 in CUDA 12, and 11.0 in CUDA 13. */
    private static final Set<Integer> TEGRA = Set.of(72, 87, 88, 101, 110);

    /** JNA unloads a library that nothing refers to. */
    private static final Set<NativeLibrary> LOADED = ConcurrentHashMap.newKeySet();

    private final NativeLibrary functions;

    /** @param functions a library that has NVRTC's functions */
    public Nvrtc(NativeLibrary functions) {
        this.functions = functions;
    }

    /**
     * Loads the compiler that is installed beside libtorch, or else the system's. libtorch must be loaded.
     *
     * @throws DeviceMissingException if there is none
     */
    public static Nvrtc load() {
        String library = Libtorch.cudaLibrary("nvrtc");
        try {
            LOADED.add(NativeLibrary.getInstance(library));
        } catch (UnsatisfiedLinkError e) {
            throw new DeviceMissingException("NVIDIA's compiler NVRTC (" + library
                    + ") cannot be loaded: repair PyTorch's packages, and run steel gpu install");
        }
        // Functions are found as the dynamic linker finds them, so that a preloaded library sees the calls.
        return new Nvrtc(NativeLibrary.getProcess());
    }

    /** The compute capabilities for which this compiler makes machine code: 80 for 8.0. */
    public List<Integer> architectures() {
        int[] count = new int[1];
        callChecked("nvrtcGetNumSupportedArchs", (Object) count);
        int[] capabilities = new int[count[0]];
        callChecked("nvrtcGetSupportedArchs", (Object) capabilities);
        return IntStream.of(capabilities).boxed().toList();
    }

    /**
     * Compiles CUDA source for a card. Machine code also runs on later cards of the same major version.
     *
     * @param definitions macros, such as {@code ALIGNED=1}
     * @throws DeviceMissingException with the compiler's messages, if it fails
     */
    public Program compile(String source, int capability, String... definitions) {
        int architecture = architecture(architectures(), capability)
                .orElseThrow(() -> new DeviceMissingException(
                        "NVRTC makes no code for compute capability " + capability / 10 + "." + capability % 10));
        List<String> options = new ArrayList<>(EXACT_ARITHMETIC);
        options.add("--gpu-architecture=sm_" + architecture);
        Stream.of(definitions).forEach(definition -> options.add("-D" + definition));
        Pointer[] program = new Pointer[1];
        callChecked("nvrtcCreateProgram", program, source, "kernels.cu", 0, null, null);
        try {
            if (call("nvrtcCompileProgram", program[0], options.size(), options.toArray(String[]::new)) != 0) {
                String log = text(output(program[0], "ProgramLog"));
                throw new DeviceMissingException(
                        "NVRTC cannot compile them: " + log.lines().findFirst().orElse("no message"));
            }
            return new Program(output(program[0], "CUBIN"), text(output(program[0], "PTX")));
        } finally {
            call("nvrtcDestroyProgram", (Object) program);
        }
    }

    /** Chooses among the known architectures. Code for a Tegra system runs on no other card. */
    static Optional<Integer> architecture(List<Integer> known, int capability) {
        return known.stream()
                .filter(each -> each / 10 == capability / 10 && each <= capability)
                .filter(each -> each == capability || !TEGRA.contains(each))
                .max(Integer::compare);
    }

    private byte[] output(Pointer program, String kind) {
        long[] size = new long[1];
        callChecked("nvrtcGet" + kind + "Size", program, size);
        byte[] bytes = new byte[Math.toIntExact(size[0])];
        callChecked("nvrtcGet" + kind, program, bytes);
        return bytes;
    }

    private static String text(byte[] bytes) {
        return Native.toString(bytes, StandardCharsets.UTF_8);
    }

    private void callChecked(String function, Object... arguments) {
        int result = call(function, arguments);
        if (result != 0) {
            throw new DeviceMissingException("NVRTC reports error " + result + " in " + function);
        }
    }

    private int call(String function, Object... arguments) {
        return functions.getFunction(function).invokeInt(arguments);
    }
}

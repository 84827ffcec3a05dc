package org.steelworks.gpu.kernel.fused;

import com.sun.jna.Callback;
import com.sun.jna.FunctionMapper;
import com.sun.jna.Library;
import com.sun.jna.Memory;
import com.sun.jna.Native;
import com.sun.jna.NativeLibrary;
import com.sun.jna.Pointer;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.steelworks.gpu.tensor.DeviceMissingException;
import org.steelworks.gpu.tensor.Libtorch;

/**
 * libtorch's C interface for operators of other libraries. The functions with the prefix {@code get} write their result
 * to the address {@code out}. All return 0 on success.
 */
final class TorchInterface {
    /** An operator's body. Each argument takes 8 bytes of the stack, and the body owns those that are tensors. */
    public interface Operator extends Callback {
        void invoke(Pointer stack, long arguments, long results);
    }

    private static final String NAMESPACE = "steel";
    private static final NativeLibrary CORE = library("libtorch_cpu.so");

    /** libtorch keeps the addresses of the names and the bodies until the process ends. */
    private static final List<Object> IN_USE = new ArrayList<>();

    static {
        Native.register(TorchInterface.class, CORE);
    }

    private TorchInterface() {}

    private static NativeLibrary library(String file) {
        FunctionMapper names = (library, method) ->
                "aoti_torch_" + method.getName().replaceAll("([A-Z])", "_$1").toLowerCase(Locale.ROOT);
        return NativeLibrary.getInstance(Libtorch.library(file), Map.of(Library.OPTION_FUNCTION_MAPPER, names));
    }

    /** Defines {@code torch.ops.steel.NAME} for CUDA tensors, for the rest of the process. */
    static synchronized void define(String name, String schema, Operator body) {
        Memory namespace = new Memory(NAMESPACE.length() + 1);
        namespace.setString(0, NAMESPACE);
        IN_USE.addAll(List.of(namespace, body));
        Pointer[] library = new Pointer[1];
        call(CORE, "library_init_fragment", namespace, namespace, 0, library);
        call(CORE, "library_def", library[0], schema);
        call(CORE, "library_init_impl", namespace, "CUDA", namespace, 0, library);
        call(CORE, "library_impl", library[0], name, body);
    }

    /** The stream on which libtorch queues this thread's kernels. Null is the default stream. */
    static Pointer currentStream() {
        Pointer[] stream = new Pointer[1];
        call(library("libtorch_cuda.so"), "get_current_cuda_stream", 0, stream);
        return stream[0];
    }

    private static void call(NativeLibrary library, String function, Object... arguments) {
        if (library.getFunction("aoti_torch_" + function).invokeInt(arguments) != 0) {
            throw new DeviceMissingException(
                    "libtorch does not accept their operators: aoti_torch_" + function + " failed");
        }
    }

    static native int dtypeFloat32();

    static native int dtypeBfloat16();

    static native int dtypeInt16();

    static native int deviceTypeCuda();

    static native int getDtype(long tensor, Pointer out);

    static native int getDeviceType(long tensor, Pointer out);

    static native int getDim(long tensor, Pointer out);

    static native int getSizes(long tensor, Pointer out);

    static native int getStrides(long tensor, Pointer out);

    static native int getDataPtr(long tensor, Pointer out);

    static native int deleteTensorObject(long tensor);
}

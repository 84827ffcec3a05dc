package org.steelworks.gpu.kernel;

import com.sun.jna.Function;
import com.sun.jna.Native;
import com.sun.jna.NativeLibrary;
import com.sun.jna.Pointer;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.steelworks.gpu.tensor.DeviceTensor;
import org.steelworks.gpu.tensor.TensorScope;

/**
 * Hides {@code CUBLAS_WORKSPACE_CONFIG} from libtorch during work that is bound by its launches. While the variable is set,
 * libtorch compiles a regular expression for each matrix product, which takes longer than the product's launch.
 *
 * <p>Without the variable, cuBLAS is offered only libtorch's default part of its workspace, and may choose other
 * algorithms. They are deterministic too, but a given kind of work must have the variable always or never. Device thread only.
 */
public final class CublasVariable {
    public static final String NAME = "CUBLAS_WORKSPACE_CONFIG";

    /** 32 MiB. Any other value stays visible, because its workspace may be smaller than libtorch's default. */
    private static final String VALUE = ":4096:8";

    /** The environment belongs to the process, so other threads must launch nothing while the variable is hidden. */
    private static final ReadWriteLock LAUNCHES = new ReentrantReadWriteLock(true);

    /** The environment refers to this text, so it is never freed. Null until it is needed. */
    @SuppressWarnings("NonFinalStaticField")
    private static @Nullable Pointer entry;

    private final KernelLibrary gpu;
    private boolean hasWorkspace;

    public CublasVariable(KernelLibrary gpu) {
        this.gpu = gpu;
    }

    /** Runs work without the variable. Calls must not be nested. */
    public <T> T hiddenDuring(Supplier<T> work) {
        if (!VALUE.equals(System.getenv(NAME))) {
            return work.get();
        }
        allocateWorkspace();
        return holding(LAUNCHES.writeLock(), () -> {
            // Unlike unsetenv and setenv, a change of the name moves no entry that another thread may be reading.
            Pointer name = installEntry();
            name.setByte(0, (byte) '_');
            try {
                return work.get();
            } finally {
                name.setByte(0, (byte) NAME.charAt(0));
            }
        });
    }

    /** Runs a kernel on a GPU once no other thread hides the variable. */
    static <T> T excludingOtherThreads(Supplier<T> call) {
        return holding(LAUNCHES.readLock(), call);
    }

    /** At a thread's first product, libtorch demands the variable, and allocates the workspace for good. */
    private void allocateWorkspace() {
        if (!hasWorkspace) {
            try (TensorScope scope = new TensorScope()) {
                DeviceTensor matrix = scope.own(gpu.memory().zeros(8, 8));
                gpu.kernel("timing_products").callAll(scope, matrix, matrix);
            }
            hasWorkspace = true;
        }
    }

    /** Makes {@link #entry} the environment's entry for the variable. */
    private static Pointer installEntry() {
        if (entry == null) {
            byte[] text = Native.toByteArray(NAME + "=" + VALUE);
            entry = new Pointer(Native.malloc(text.length));
            entry.write(0, text, 0, text.length);
        }
        Function putenv = NativeLibrary.getInstance("c").getFunction("putenv");
        if (putenv.invokeInt(new Object[] {entry}) != 0) {
            throw new IllegalStateException("the process has no memory to set " + NAME);
        }
        return entry;
    }

    private static <T> T holding(Lock lock, Supplier<T> work) {
        lock.lock();
        try {
            return work.get();
        } finally {
            lock.unlock();
        }
    }
}

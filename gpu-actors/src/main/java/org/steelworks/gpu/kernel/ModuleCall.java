package org.steelworks.gpu.kernel;

import ai.djl.pytorch.engine.PtSymbolBlock;
import ai.djl.pytorch.jni.IValue;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;

/**
 * Calls a method of a TorchScript module with autograd enabled. DJL's public API leaks the argument tensors if the
 * method fails, so this class calls the underlying package-private native function directly.
 */
final class ModuleCall {
    private static final MethodHandle RUN;
    private static final MethodHandle RESULT;

    static {
        try {
            MethodHandles.Lookup djl = MethodHandles.privateLookupIn(IValue.class, MethodHandles.lookup());
            Class<?> natives = djl.findClass("ai.djl.pytorch.jni.PyTorchLibrary");
            MethodType run = MethodType.methodType(
                    long.class, long.class, String.class, long[].class, boolean.class, boolean.class);
            RUN = djl.findVirtual(natives, "moduleRunMethod", run)
                    .bindTo(djl.findStaticVarHandle(natives, "LIB", natives).get());
            RESULT = djl.findConstructor(IValue.class, MethodType.methodType(void.class, long.class));
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("this version of DJL has no native function to call a module's method", e);
        }
    }

    private ModuleCall() {}

    /** The caller closes the arguments and the result. */
    static IValue run(PtSymbolBlock module, String method, IValue... arguments) {
        long[] handles = new long[arguments.length];
        for (int i = 0; i < handles.length; i++) {
            handles[i] = arguments[i].getHandle();
        }
        long moduleHandle = module.getHandle();
        boolean autograd = true;
        boolean separateStream = false;
        try {
            return (IValue)
                    RESULT.invokeExact((long) RUN.invokeExact(moduleHandle, method, handles, autograd, separateStream));
        } catch (RuntimeException | Error e) {
            throw e;
        } catch (Throwable e) {
            throw new IllegalStateException(e);
        }
    }
}

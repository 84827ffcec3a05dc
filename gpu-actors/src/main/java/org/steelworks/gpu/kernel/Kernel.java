package org.steelworks.gpu.kernel;

import ai.djl.engine.EngineException;
import ai.djl.ndarray.NDArray;
import ai.djl.ndarray.NDList;
import ai.djl.pytorch.engine.PtNDArray;
import ai.djl.pytorch.engine.PtSymbolBlock;
import ai.djl.pytorch.jni.IValue;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.steelworks.gpu.kernel.fused.FusedOperators;
import org.steelworks.gpu.tensor.DeviceFault;
import org.steelworks.gpu.tensor.DeviceMemory;
import org.steelworks.gpu.tensor.DeviceTensor;
import org.steelworks.gpu.tensor.TensorScope;

/** One method of the TorchScript kernel module. Device thread only. */
public final class Kernel {
    private final String name;
    private final Thread owner;
    private final DeviceMemory memory;
    private final PtSymbolBlock module;
    /** Null for the stock kernels. */
    private final FusedOperators operators;

    Kernel(String name, DeviceMemory memory, PtSymbolBlock module, FusedOperators operators) {
        this.name = name;
        this.owner = Thread.currentThread();
        this.memory = memory;
        this.module = module;
        this.operators = operators;
    }

    public String name() {
        return name;
    }

    /** Calls the kernel; the caller owns the one tensor it returns. */
    public DeviceTensor call(DeviceTensor... arguments) {
        return callWithList(List.of(), arguments);
    }

    /** Calls a kernel that returns several tensors; all are owned by {@code scope}. */
    public List<DeviceTensor> callAll(TensorScope scope, DeviceTensor... arguments) {
        return callAllWithList(scope, List.of(), arguments);
    }

    /** Like {@link #callAll}, for a kernel whose last parameter is an optional list of tensors. */
    public List<DeviceTensor> callAllWithList(
            TensorScope scope, List<DeviceTensor> tensorList, DeviceTensor... arguments) {
        List<DeviceTensor> tensors = new ArrayList<>();
        for (NDArray result : invoke(tensorList, arguments)) {
            tensors.add(scope.own(memory.adopt((PtNDArray) result)));
        }
        return tensors;
    }

    /** Calls a kernel whose last parameter is a list of tensors; the caller owns the one tensor it returns. */
    public DeviceTensor callWithList(List<DeviceTensor> tensorList, DeviceTensor... arguments) {
        NDList results = invoke(tensorList, arguments);
        if (results.size() != 1) {
            results.close();
            throw new IllegalStateException("kernel " + name + " returned " + results.size() + " tensors, not one");
        }
        return memory.adopt((PtNDArray) results.get(0));
    }

    /** Calls an in-place kernel and discards its result. */
    public void run(DeviceTensor... arguments) {
        invoke(List.of(), arguments).close();
    }

    /** @param tensorList passed as a trailing {@code List[Tensor]} argument, or omitted if empty */
    private NDList invoke(List<DeviceTensor> tensorList, DeviceTensor... arguments) {
        if (Thread.currentThread() != owner) {
            throw new IllegalStateException("kernel " + name + " was called on thread "
                    + Thread.currentThread().getName() + ", only " + owner.getName() + " may call libtorch");
        }
        List<IValue> values = new ArrayList<>(arguments.length + 1);
        try {
            for (DeviceTensor argument : arguments) {
                values.add(IValue.from(argument.array()));
            }
            if (!tensorList.isEmpty()) {
                values.add(IValue.listFrom(
                        tensorList.stream().map(DeviceTensor::array).toArray(PtNDArray[]::new)));
            }
            Supplier<IValue> call = () -> ModuleCall.run(module, name, values.toArray(IValue[]::new));
            try (IValue result = operators == null ? call.get() : operators.during(call, IValue::close)) {
                DeviceProgress.advance();
                return result.toNDList(memory.manager());
            }
        } catch (EngineException | UnsupportedOperationException e) {
            DeviceFault.recordIfFatal(e);
            throw new KernelException(name, describe(tensorList, arguments), e);
        } finally {
            values.forEach(IValue::close);
        }
    }

    private static String describe(List<DeviceTensor> tensorList, DeviceTensor... arguments) {
        return Stream.concat(Arrays.stream(arguments), tensorList.stream())
                .map(tensor -> Arrays.toString(tensor.shape()))
                .collect(Collectors.joining(", "));
    }
}

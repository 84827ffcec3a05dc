package org.steelworks.gpu.tensor;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DeviceFaultTest {
    @ParameterizedTest
    @CsvSource({
        "CUDA error: an illegal memory access was encountered, false",
        "CUDA error: CUBLAS_STATUS_EXECUTION_FAILED when calling `cublasGemmEx`, false",
        "CUDA driver error: unknown error, false",
        "CUDA error: CUBLAS_STATUS_ALLOC_FAILED when calling `cublasCreate(handle)`, true",
        "CUDA out of memory. Tried to allocate 2.00 GiB, true"
    })
    void findsACudaErrorInTheCauseChain(String line, boolean outOfMemory) {
        Exception libtorch = new Exception("Traceback of TorchScript\nRuntimeError: " + line + "\nFor debugging");

        DeviceFault fault = DeviceFault.of(new Exception("step 3", libtorch)).orElseThrow();

        assertThat(fault.text()).isEqualTo(line);
        assertThat(fault.outOfMemory()).isEqualTo(outOfMemory);
    }

    @Test
    void aShapeErrorIsNotADeviceFault() {
        assertThat(DeviceFault.of(new Exception("RuntimeError: mat1 and mat2 shapes cannot be multiplied")))
                .isEmpty();
        assertThat(DeviceFault.of(new Exception())).isEmpty();
    }
}

package org.steelworks.gpu.kernel;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.steelworks.gpu.fixture.OnDevice;
import org.steelworks.gpu.fixture.StandIn;
import org.steelworks.gpu.tensor.DeviceTensor;
import org.steelworks.gpu.tensor.Placement;
import org.steelworks.gpu.tensor.TensorScope;

@Tag("cuda")
class CudaCublasVariableSystemTest {
    @Test
    void shouldComputeWithoutTheVariableAndRestoreItAfterAFailure() {
        OnDevice.run(Placement.CUDA, gpu -> {
            assertThatThrownBy(() -> new CublasVariable(gpu).hiddenDuring(() -> {
                        assertThat(multiply(gpu)).isNull();
                        throw new ArithmeticException();
                    }))
                    .isInstanceOf(ArithmeticException.class);

            assertThat(multiply(gpu)).isEqualTo(":4096:8");
        });
    }

    @Test
    void shouldKeepOtherThreadsFromComputingWithoutTheVariable() {
        OnDevice.run(Placement.CUDA, gpu -> {
            try (DeviceThread other = DeviceThread.start(Placement.CUDA, DeviceSettings.DEFAULT)) {
                KernelLibrary library = other.call("open", () -> KernelLibrary.open(Placement.CUDA));
                CompletableFuture<Thread> started = new CompletableFuture<>();

                CompletableFuture<String> seen = new CublasVariable(gpu).hiddenDuring(() -> {
                    CompletableFuture<String> product = other.submit("multiply", () -> {
                        try (library) {
                            started.complete(Thread.currentThread());
                            return multiply(library);
                        }
                    });
                    await().until(() -> product.isDone() || started.join().getState() == Thread.State.WAITING);
                    return product;
                });

                assertThat(seen.join()).isEqualTo(":4096:8");
            }
        });
    }

    /** Returns the variable's value after some products. */
    private static String multiply(KernelLibrary gpu) {
        try (TensorScope scope = new TensorScope()) {
            DeviceTensor matrix = scope.own(gpu.memory().zeros(16, 16));
            gpu.kernel("timing_products").callAll(scope, matrix, matrix);
        }
        return StandIn.variable(CublasVariable.NAME);
    }
}

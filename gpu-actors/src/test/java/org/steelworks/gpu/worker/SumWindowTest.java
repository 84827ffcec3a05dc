package org.steelworks.gpu.worker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class SumWindowTest {
    @Test
    void shouldAcceptTasksOnlyWhileOpenAndDrainThemOnClose() throws InterruptedException {
        SumWindow window = new SumWindow(task -> new Thread(task).start());
        List<String> order = new CopyOnWriteArrayList<>();
        CompletableFuture<Void> running = new CompletableFuture<>();
        CompletableFuture<Void> release = new CompletableFuture<>();
        assertThat(window.offer(() -> order.add("early"))).isFalse();

        window.open();
        window.offer(() -> {
            running.complete(null);
            release.join();
            order.add("first");
        });
        window.offer(() -> order.add("second"));
        running.join();
        Thread device = new Thread(() -> {
            window.close();
            order.add("closed");
        });
        device.start();
        await().until(() -> !window.offer(() -> {}));
        release.complete(null);
        device.join();

        assertThat(order).containsExactly("first", "second", "closed");
    }
}

package org.steelworks.core.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.junit.jupiter.api.Test;

class ActorKitsTest {
    @Test
    void shouldWaitForABlockingTaskThatOutlivesTheActorSystem() {
        ActorTestKit kit = ActorKits.create("outlived", ActorTestKit.applicationTestConfig());
        CompletableFuture<Void> afterTermination = kit.system()
                .getWhenTerminated()
                .toCompletableFuture()
                .thenRunAsync(() -> {}, CompletableFuture.delayedExecutor(300, TimeUnit.MILLISECONDS));
        CompletableFuture<Void> task = CompletableFuture.runAsync(
                afterTermination::join, kit.system().dispatchers().lookup(DispatcherSelector.blocking()));

        ActorKits.shutDown(kit);

        assertThat(task).isCompleted();
    }
}

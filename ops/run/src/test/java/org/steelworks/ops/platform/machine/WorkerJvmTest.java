package org.steelworks.ops.platform.machine;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class WorkerJvmTest {
    private static ProcessBuilder jvm(Class<?> main, String... flags) {
        return new ProcessBuilder(WorkerJvm.command(64, 64, List.of(flags), main.getName()));
    }

    static final class Node {
        public static void main(String[] arguments) throws Exception {
            System.exit(jvm(Worker.class).inheritIO().start().waitFor());
        }
    }

    static final class Worker {
        public static void main(String[] arguments) {
            System.out.print(
                    System.getProperty("user.home") + " " + Runtime.getRuntime().availableProcessors());
        }
    }

    @Test
    void shouldPassTheHomeFolderAndTheCpuCountToAChild(@TempDir Path home) throws Exception {
        Process node = jvm(Node.class, "-Duser.home=" + home, "-XX:ActiveProcessorCount=37")
                .start();

        assertThat(node.getInputStream()).hasContent(home + " 37");
        assertThat(node.waitFor()).isZero();
    }
}

package org.steelworks.ops.admin.cuda;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BridgeCompilerTest {
    @TempDir
    private Path java;

    @Test
    void namesAllMissingPackagesInOneMessage() {
        assertThatThrownBy(() -> BridgeCompiler.find(Map.of("CXX", "false"), java))
                .hasMessageContaining("has no include/jni.h")
                .hasMessageEndingWith("apt-get install g++ openjdk-25-jdk-headless");
    }

    @Test
    void takesTheNewestStandardOfACompilerWithItsOwnOptions() throws IOException {
        Files.createFile(Files.createDirectory(java.resolve("include")).resolve("jni.h"));

        assertThat(BridgeCompiler.find(Map.of("CXX", "true -pipe"), java).command())
                .containsExactly("true", "-pipe", "-std=c++23");
    }
}

package org.steelworks.ops.node.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LogTailTest {
    @Test
    void pagesShouldAddUpToTheLog(@TempDir Path folder) throws IOException {
        String text = IntStream.range(0, 20_000).mapToObj(i -> "步骤 " + i + "\n").collect(Collectors.joining())
                + "钢".repeat(70_000) + "\nunfinished";
        Path log = Files.writeString(folder.resolve("log"), text);

        StringBuilder read = new StringBuilder();
        String page = LogTail.page(log, Long.MAX_VALUE);
        while (page.startsWith("[For earlier lines")) {
            String[] parts = page.split("\n", 2);
            assertThat(parts[1].getBytes(StandardCharsets.UTF_8).length).isBetween(1, 65_536);
            read.insert(0, parts[1]);
            page = LogTail.page(log, Long.parseLong(parts[0].replaceAll("\\D", "")));
        }

        assertThat(page).hasSizeLessThanOrEqualTo(65_536);
        assertThat(page + read).isEqualTo(text);
        assertThat(LogTail.page(log, 0)).isEmpty();
    }
}

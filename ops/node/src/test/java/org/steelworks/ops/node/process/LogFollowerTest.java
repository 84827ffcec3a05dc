package org.steelworks.ops.node.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LogFollowerTest {
    @TempDir
    Path dir;

    private final List<String> lines = new ArrayList<>();

    private Path log() {
        return dir.resolve("worker-0.log");
    }

    private void append(String text) throws IOException {
        Files.writeString(log(), text, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    }

    @Test
    void shouldPassOnEachNewLineOnceAcrossARotation() throws IOException {
        append("from an earlier start\n");
        try (LogFollower follower = new LogFollower(log(), lines::add)) {
            append("one\ntw");
            follower.poll();
            assertThat(lines).containsExactly("one");

            append("o\nlast words");
            Files.move(log(), dir.resolve("worker-0.log.1"));
            append("three\n");
            follower.poll();
            append("unfinished");
        }
        assertThat(lines).containsExactly("one", "two", "last words", "three", "unfinished");
    }

    @Test
    void shouldSplitLongLinesBetweenCharactersAndReportWhatItSkips() throws IOException {
        try (LogFollower follower = new LogFollower(log(), lines::add)) {
            follower.poll();
            String wide = "钢".repeat(LogFollower.MAX_LINE_BYTES / 2);
            append(wide + "\n");
            follower.poll();
            assertThat(lines).hasSize(2);
            assertThat(String.join("", lines)).isEqualTo(wide);

            lines.clear();
            append("123\n".repeat(LogFollower.MAX_BYTES / 4 + 25));
            follower.poll();
            assertThat(lines)
                    .hasSize(1 + LogFollower.MAX_BYTES / 4)
                    .startsWith("[100 bytes are only in " + log() + "]");
        }
    }
}

package org.steelworks.data.clean.flow;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.data.clean.OperatorRecipe;
import org.steelworks.data.read.format.RawFormat;

class SeparatedPlanTest {
    @TempDir
    private Path folder;

    private PreparePlan plan(String text) throws IOException {
        Path file = Files.setLastModifiedTime(Files.writeString(folder.resolve("a.txt"), text), FileTime.fromMillis(0));
        InputSet set = new InputSet("a", List.of(file), RawFormat.AUTO, new OperatorRecipe("none", List.of()), "1");
        return PreparePlan.of(PrepareSpec.of(List.of(set), folder.resolve("out"), 1));
    }

    /** Both files have the same name, size and time, so earlier releases gave both plans the same digest. */
    @Test
    void shouldKeepAnEarlierResultOfSeparatedTextButNotContinueItsUnits() throws IOException {
        PreparePlan plain = plan("One.\n<|endofpage|>\nTwo.\n");
        PreparePlan separated = plan("One.\n<|endoftext|>\nTwo.\n");

        assertThat(separated.digest()).isNotEqualTo(plain.digest());
        assertThat(separated.earlierDigests()).contains(plain.digest());
    }
}

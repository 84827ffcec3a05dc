package org.steelworks.core.aeron;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.tensor.AlignedBuffers;

class GroupMemoryTest {
    private static final List<Long> SIZES = List.of(5_000L, 12L);

    @TempDir
    private Path folder;

    @Test
    void shouldShareBuffersThatOutliveTheirWriterAndTheirName() throws IOException {
        try (GroupMemory reader = join("a", 1)) {
            try (GroupMemory writer = join("a", 0)) {
                assertThat(writer.agree()).isTrue();
                assertThat(folder).isEmptyDirectory();
                writer.buffers().get(0).putInt(4_996, 7);
                writer.buffers().get(1).putInt(0, 8);
            }

            assertThat(reader.agree()).isTrue();
            assertThat(reader.buffers()).extracting(ByteBuffer::remaining).containsExactly(5_000, 12);
            assertThat(reader.buffers()).allMatch(buffer -> buffer.alignmentOffset(0, AlignedBuffers.ALIGNMENT) == 0);
            assertThat(reader.buffers().get(0).getInt(4_996)).isEqualTo(7);
            assertThat(reader.buffers().get(1).getInt(0)).isEqualTo(8);
        }
    }

    @Test
    void shouldNotAgreeIfAMemberHasNoRoom() throws IOException {
        try (GroupMemory first = join("a", 0);
                SharedMemory memory = new SharedMemory(true, new SharedFiles(folder.resolve("aeron")))) {
            long half = Files.getFileStore(folder).getUsableSpace() / 2;

            assertThat(memory.joinGroup(new GroupMemory.Membership("a", 1, 2, List.of(half), List.of())))
                    .isEmpty();
            assertThat(first.agree()).isFalse();
        }
    }

    @Test
    void shouldNotAgreeIfTheNameWasRemovedBetweenTwoMembers() throws IOException {
        try (GroupMemory first = join("a", 0)) {
            Files.delete(folder.resolve("group-a"));
            try (GroupMemory second = join("a", 1)) {
                assertThat(first.agree()).isFalse();
                assertThat(second.agree()).isFalse();
            }
        }
    }

    @Test
    void shouldRemoveOnlyFilesWithoutMembersWhenAWorkerStarts() throws IOException {
        Path abandoned = Files.write(folder.resolve("group-killed"), new byte[] {1, 1});
        GroupMemory live = join("a", 0);
        try (live) {
            new SharedMemory(true, new SharedFiles(folder.resolve("aeron"))).close();

            assertThat(abandoned).doesNotExist();
            assertThat(folder.resolve("group-a")).exists();
        }
        assertThat(folder).isEmptyDirectory();
    }

    private GroupMemory join(String name, int member) throws IOException {
        List<GroupMemory.Part> parts = List.of(new GroupMemory.Part(member, 0, SIZES.get(member)));
        return GroupMemory.join(folder, new GroupMemory.Membership(name, member, 2, SIZES, parts));
    }
}

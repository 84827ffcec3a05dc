package org.steelworks.data.shard.foreign;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.steelworks.core.io.Disk;
import org.steelworks.data.read.input.DisplayName;

/**
 * Streams the documents of Megatron's {@code .idx} file, in constant memory. Not thread-safe. The file is little-endian:
 *
 * <pre>
 *  0  9 bytes  MMIDIDX and two zero bytes
 *  9  u64      version, 1
 * 17  u8       type code of an id
 * 18  u64      sequences
 * 26  u64      document boundaries
 * 34  i32      the length of each sequence, in tokens
 *     i64      the position of each sequence in the .bin file, in bytes
 *     i64      the sequence at each boundary: 0, and then the one after each document
 *     i8       optionally, the mode of each sequence
 * </pre>
 */
public final class MegatronIndex implements DocumentEnds {
    private static final String MAGIC = "MMIDIDX\0\0";
    private static final String OLD_MAGIC = "TNTIDX\0\0";
    private static final int HEADER_BYTES = 34;
    private static final int BUFFER_BYTES = 1 << 16;
    /** Codes 6 and 7 are floating-point types. Only forks of Megatron write 9 and 10. */
    private static final Map<Integer, IdType> TYPES = Map.of(
            1, IdType.UINT8,
            2, IdType.INT8,
            3, IdType.INT16,
            4, IdType.INT32,
            5, IdType.INT64,
            8, IdType.UINT16,
            9, IdType.UINT32,
            10, IdType.UINT64);

    private final Path file;
    private final FileChannel channel;
    private final IdType type;
    private final long sequences;
    private final Section lengths;
    private final Section positions;
    private final Section boundaries;
    private long boundariesLeft;
    private long sequence;
    private long tokens;

    private MegatronIndex(Path file) throws IOException {
        this.file = file;
        ByteBuffer header = TokenFormat.start(file, HEADER_BYTES);
        String start = StandardCharsets.ISO_8859_1.decode(header.duplicate()).toString();
        if (start.startsWith(OLD_MAGIC)) {
            throw invalid(0, "the lazy and cached formats are not supported; write it with --dataset-impl mmap");
        }
        if (header.remaining() < HEADER_BYTES || !start.startsWith(MAGIC)) {
            throw invalid(0, "it is truncated, or no index of Megatron; copy it again, or move it away");
        }
        if (header.getLong(9) != 1) {
            throw invalid(9, "Megatron's format version " + header.getLong(9) + " is not known; write version 1");
        }
        this.type = TYPES.get(header.get(17) & 0xFF);
        if (type == null) {
            throw invalid(17, "type code " + (header.get(17) & 0xFF) + " is no integer type; give a file of token ids");
        }
        this.sequences = header.getLong(18);
        this.boundariesLeft = header.getLong(26);
        requireSize(Files.size(file));
        this.lengths = new Section(HEADER_BYTES, IdType.INT32);
        this.positions = new Section(HEADER_BYTES + 4 * sequences, IdType.INT64);
        this.boundaries = new Section(HEADER_BYTES + 12 * sequences, IdType.INT64);
        this.channel = FileChannel.open(file);
    }

    private void requireSize(long bytes) throws InvalidTokens {
        // The limit keeps the sum below from overflowing.
        long limit = Long.MAX_VALUE / 32;
        if (sequences < 0 || sequences > limit || boundariesLeft < 0 || boundariesLeft > limit) {
            throw invalid(18, "its counts are impossible; copy or write it again");
        }
        long expected = HEADER_BYTES + 12 * sequences + 8 * boundariesLeft;
        if (bytes != expected && bytes != expected + sequences) {
            throw InvalidTokens.wrongSize(file, bytes, expected, "its header promises " + sequences + " sequences");
        }
    }

    /** Opens the index of a {@code .bin} file. */
    public static MegatronIndex open(Path bin) throws IOException {
        return new MegatronIndex(of(bin));
    }

    static boolean isStartOfIndex(String start) {
        return start.startsWith(MAGIC) || start.startsWith(OLD_MAGIC);
    }

    /** The path of a {@code .bin} file's index. */
    public static Path of(Path bin) {
        return bin.resolveSibling(bin.getFileName().toString().replaceFirst("\\.bin\\z", "") + ".idx");
    }

    /** The path of an index's {@code .bin} file. */
    static Path dataOf(Path index) {
        return index.resolveSibling(index.getFileName().toString().replaceFirst("\\.(idx|bin)\\z", "") + ".bin");
    }

    /** Reads the type of the ids from the index's header. */
    static IdType typeOf(Path bin) throws IOException {
        requireBoth(bin);
        try (MegatronIndex index = open(bin)) {
            return index.type;
        }
    }

    private static void requireBoth(Path bin) throws InvalidTokens {
        if (!Files.isRegularFile(bin) || !Files.isRegularFile(of(bin))) {
            throw new InvalidTokens(DisplayName.of(bin) + " and " + DisplayName.of(of(bin).getFileName())
                    + ": Megatron's tokens need both files; put the missing one beside the other");
        }
    }

    /** Checks the whole index, and that it describes a file of this size with only text. */
    static TokenArray read(Path bin) throws IOException {
        requireBoth(bin);
        long bytes = Files.size(bin);
        try (MegatronIndex index = open(bin)) {
            index.requireTextModes();
            long wholeDocuments = 0;
            long longest = 0;
            while (index.hasNext()) {
                long start = index.tokens;
                wholeDocuments += index.nextEnd() <= bytes / index.type.bytes() ? 1 : 0;
                longest = Math.max(longest, index.tokens - start);
            }
            TokenArray array = new TokenArray(
                    bin, TokenFormat.MEGATRON, index.type, ByteOrder.LITTLE_ENDIAN, 0, index.tokens, 1, longest);
            long expected = array.byteAt(index.tokens);
            if (bytes != expected) {
                throw new InvalidTokens(DisplayName.of(bin) + ": ends at byte " + bytes + ", after " + wholeDocuments
                        + " whole documents, but " + DisplayName.of(index.file) + " describes " + index.tokens
                        + " tokens of " + index.type.key() + ", which end at byte " + expected + ": "
                        + (bytes < expected ? "the file is truncated, or " : "")
                        + "the index belongs to another .bin file; copy both again");
            }
            return array;
        }
    }

    /** A multimodal data set marks text with the mode 0, and images with other modes. */
    private void requireTextModes() throws IOException {
        long start = HEADER_BYTES + 12 * sequences + 8 * boundariesLeft;
        Section modes = new Section(start, IdType.INT8);
        long count = channel.size() - start;
        for (long i = 0; i < count; i++) {
            long mode = modes.next();
            if (mode != 0) {
                throw invalid(
                        modes.lastPosition(),
                        "sequence " + i + " has the mode " + mode + ", so it holds an image or other data instead of"
                                + " text; write a data set with only the sequences of mode 0");
            }
        }
    }

    @Override
    public boolean hasNext() {
        return sequence < sequences;
    }

    /**
     * Returns the number of tokens up to the end of the next document, which may have several sequences or none. After
     * the last boundary, each sequence is a document.
     */
    @Override
    public long nextEnd() throws IOException {
        long end = nextBoundary();
        for (; sequence < end; sequence++) {
            long length = lengths.next();
            long position = positions.next();
            if (length < 0 || position != tokens * type.bytes()) {
                throw invalid(
                        positions.lastPosition(),
                        "sequence " + sequence + " has " + length + " tokens from byte " + position
                                + ", but the one before it ends at byte " + tokens * type.bytes()
                                + "; the index is damaged: copy or write it again");
            }
            tokens += length;
        }
        return tokens;
    }

    private long nextBoundary() throws IOException {
        while (boundariesLeft > 0) {
            boolean first = boundaries.isAtStart();
            long end = boundaries.next();
            boundariesLeft--;
            if (end < sequence || end > sequences) {
                throw invalid(
                        boundaries.lastPosition(),
                        "a document from sequence " + sequence + " ends at sequence " + end + " of " + sequences
                                + "; the index is damaged: copy or write it again");
            }
            if (!first || end > 0) {
                return end;
            }
        }
        return sequence + 1;
    }

    private InvalidTokens invalid(long position, String problem) {
        return new InvalidTokens(DisplayName.of(file) + ", byte " + position + ": " + problem);
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }

    /** Reads one of the file's arrays in order. */
    private final class Section {
        private final ByteBuffer buffer = ByteBuffer.allocate(BUFFER_BYTES).order(ByteOrder.LITTLE_ENDIAN);
        private final long start;
        private final IdType element;
        private long count;

        Section(long start, IdType element) {
            this.start = start;
            this.element = element;
        }

        long next() throws IOException {
            int index = (int) (count % (BUFFER_BYTES / element.bytes()));
            if (index == 0) {
                Disk.read(channel, buffer.clear(), start + count * element.bytes());
            }
            count++;
            return element.get(buffer, index);
        }

        boolean isAtStart() {
            return count == 0;
        }

        long lastPosition() {
            return start + (count - 1) * element.bytes();
        }
    }
}

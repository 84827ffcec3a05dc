package org.steelworks.data.read;

import com.github.luben.zstd.ZstdInputStream;
import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import org.apache.commons.compress.compressors.bzip2.BZip2CompressorInputStream;
import org.steelworks.data.read.record.DamagedInput;
import org.steelworks.data.read.record.ExpansionLimit;
import org.tukaani.xz.XZInputStream;

/** Opens plain or compressed raw files, and seeks to record boundaries. */
public final class RawFile {
    private static final int BUFFER_BYTES = 1 << 16;
    /** A regular expression for the extension of a compressed file. It also matches the empty string. */
    public static final String OPTIONAL_COMPRESSION = "(\\.(gz|zstd?|bz2|xz|zip))?";

    private static final Pattern COMPRESSED_EXTENSION = Pattern.compile("(?i)\\.(gz|tgz|zstd?|bz2|xz|zip)$");
    /** The first bytes of each compression format, by its extension. */
    private static final Map<String, Pattern> SIGNATURES = Map.of(
            ".gz", Pattern.compile("\\x1f\\x8b\\x08"),
            ".zst", Pattern.compile("\\x28\\xb5\\x2f\\xfd"),
            ".bz2", Pattern.compile("BZh[1-9]1AY&SY"),
            ".xz", Pattern.compile("\\xfd7zXZ\\x00"));

    private static final int SIGNATURE_BYTES = 10;
    /** A 2 GiB window, the maximum in zstd. The memory limit for xz is the same. */
    private static final int ZSTD_MAX_WINDOW_LOG = 31;

    private static final int XZ_MEMORY_LIMIT_KIB = 2 << 20;

    private RawFile() {}

    /** Whether the file is compressed, and so must be read from its beginning. */
    public static boolean isCompressed(String name) {
        return COMPRESSED_EXTENSION.matcher(name).find();
    }

    /** Returns the name, with the extension of the file's compression appended if the name does not show it. */
    public static String nameWithCompression(String name, Path path) {
        if (isCompressed(name)) {
            return name;
        }
        try (InputStream in = Files.newInputStream(path)) {
            String start = new String(in.readNBytes(SIGNATURE_BYTES), StandardCharsets.ISO_8859_1);
            return SIGNATURES.entrySet().stream()
                    .filter(signature -> signature.getValue().matcher(start).lookingAt())
                    .map(signature -> name + signature.getKey())
                    .findFirst()
                    .orElse(name);
        } catch (IOException e) {
            // Reading the file reports the error.
            return name;
        }
    }

    /** Counts the bytes read from disk, for progress. */
    public static final class CountingStream extends FilterInputStream {
        private long count;
        private boolean failed;

        CountingStream(InputStream in) {
            super(in);
        }

        public long count() {
            return count;
        }

        @Override
        public int read() throws IOException {
            byte[] single = new byte[1];
            return read(single, 0, 1) < 0 ? -1 : single[0] & 0xFF;
        }

        @Override
        public int read(byte[] into, int from, int length) throws IOException {
            try {
                int read = super.read(into, from, length);
                count += Math.max(read, 0);
                return read;
            } catch (IOException e) {
                failed = true;
                throw e;
            }
        }
    }

    /** Opens the file at offset {@code start}, without decompression. */
    public static CountingStream open(Path path, long start) throws IOException {
        FileChannel channel = FileChannel.open(path, StandardOpenOption.READ);
        try {
            channel.position(start);
            return new CountingStream(new BufferedInputStream(Channels.newInputStream(channel), BUFFER_BYTES));
        } catch (IOException e) {
            channel.close();
            throw e;
        }
    }

    /** Opens the bytes from offset {@code start} up to {@code end} or the file's end, without a buffer. */
    public static InputStream openRange(Path path, long start, long end) throws IOException {
        FileChannel channel = FileChannel.open(path);
        return new BlockStream() {
            private long position = start;

            @Override
            public int read(byte[] into, int from, int length) throws IOException {
                if (position >= end) {
                    return -1;
                }
                int read = channel.read(ByteBuffer.wrap(into, from, (int) Math.min(length, end - position)), position);
                position += Math.max(read, 0);
                return read;
            }

            @Override
            public void close() throws IOException {
                channel.close();
            }
        };
    }

    /**
     * Returns the decompressed stream. Reading it throws {@link DamagedInput} if the data is corrupt or expands too
     * much.
     *
     * @param name the file name, whose extension selects the compression
     */
    public static InputStream decompressed(String name, CountingStream compressed) {
        return isCompressed(name) ? new DecompressingStream(name, compressed, false) : compressed;
    }

    /**
     * Returns a decompressed stream that can resume after a corrupt gzip member, for line readers. See
     * {@link DamagedInput#resumes}.
     */
    static InputStream decompressedResumable(String name, CountingStream compressed) {
        return isCompressed(name) ? new DecompressingStream(name, compressed, true) : compressed;
    }

    /**
     * Returns the decompressed bytes up to any corruption, for format detection. The corruption is reported later, when
     * the records are read.
     */
    public static InputStream openUntilCorruption(String name, Path path) throws IOException {
        InputStream in = decompressed(nameWithCompression(name, path), open(path, 0));
        return new BlockStream() {
            @Override
            public int read(byte[] into, int from, int length) throws IOException {
                try {
                    return in.read(into, from, length);
                } catch (DamagedInput e) {
                    return -1;
                }
            }

            @Override
            public void close() throws IOException {
                in.close();
            }
        };
    }

    /**
     * Skips the rest of the current record.
     *
     * @param maxBytes the maximum number of bytes to search for its end
     * @return the number of bytes skipped. Unless it is {@code maxBytes}, the stream is at a record boundary
     */
    public static long skipToBoundary(InputStream in, long maxBytes) throws IOException {
        long skipped = 0;
        while (skipped < maxBytes) {
            int b = in.read();
            if (b < 0) {
                return maxBytes;
            }
            skipped++;
            if (b == '\n') {
                return skipped;
            }
        }
        return maxBytes;
    }

    /**
     * Returns the bytes decoded before corrupt data, and throws on the next read. The superclass would discard those
     * bytes.
     */
    private static final class Bzip2Streams extends BZip2CompressorInputStream {
        private IOException corruption;

        Bzip2Streams(InputStream compressed) throws IOException {
            super(compressed, true);
        }

        @Override
        public int read(byte[] into, int from, int length) throws IOException {
            int count = 0;
            try {
                while (corruption == null && count < length) {
                    int b = read();
                    if (b < 0) {
                        return count == 0 ? -1 : count;
                    }
                    into[from + count++] = (byte) b;
                }
            } catch (IOException e) {
                corruption = e;
            }
            if (count == 0 && corruption != null) {
                throw corruption;
            }
            return count;
        }
    }

    private static final class DecompressingStream extends BlockStream {
        private final String name;
        private final CountingStream compressed;
        private final boolean resumable;
        private InputStream in;
        private long count;
        /** Rethrown by every later read, so that a lookahead cannot hide the error from the real reader. */
        private DamagedInput corruption;

        DecompressingStream(String name, CountingStream compressed, boolean resumable) {
            this.resumable = resumable;
            this.name = name;
            this.compressed = compressed;
        }

        @Override
        public int read(byte[] into, int from, int length) throws IOException {
            if (corruption != null) {
                throw corruption;
            }
            try {
                if (in == null) {
                    in = openDecompressor();
                }
                int read = in.read(into, from, length);
                count += Math.max(read, 0);
                if (count > ExpansionLimit.of(compressed.count())) {
                    throw new DamagedInput("the file unpacks to more than " + ExpansionLimit.RATIO
                            + " times its size; the rest was not read");
                }
                return read;
            } catch (DamagedInput e) {
                corruption = e;
                throw e;
            } catch (IOException e) {
                if (compressed.failed) {
                    throw e;
                }
                String problem = "the compressed data is damaged ("
                        + (e instanceof EOFException || e.getMessage() == null ? "it ends too early" : e.getMessage())
                        + "); copy or download the file again; ";
                long resumeOffset = resumable && in instanceof RecoverableGzipStream members ? members.resume() : -1;
                if (resumeOffset >= 0) {
                    throw new DamagedInput(problem + "reading continued at byte " + resumeOffset, true);
                }
                corruption = new DamagedInput(problem + "the rest was not read");
                throw corruption;
            }
        }

        /** Opens a decompressor that concatenates all members of the file. */
        private InputStream openDecompressor() throws IOException {
            String lowerName = name.toLowerCase(Locale.ROOT);
            if (lowerName.endsWith(".zst") || lowerName.endsWith(".zstd")) {
                return new ZstdInputStream(compressed).setLongMax(ZSTD_MAX_WINDOW_LOG);
            }
            if (lowerName.endsWith(".bz2")) {
                return new Bzip2Streams(new BufferedInputStream(compressed, BUFFER_BYTES));
            }
            if (lowerName.endsWith(".zip")) {
                return new ZippedFile(compressed);
            }
            return lowerName.endsWith(".xz")
                    ? new XZInputStream(compressed, XZ_MEMORY_LIMIT_KIB)
                    : new RecoverableGzipStream(compressed);
        }

        @Override
        public void close() throws IOException {
            if (in == null) {
                compressed.close();
            } else {
                in.close();
            }
        }
    }
}

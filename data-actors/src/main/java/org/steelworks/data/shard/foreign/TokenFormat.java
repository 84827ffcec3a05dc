package org.steelworks.data.shard.foreign;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Pattern;
import org.steelworks.data.read.RawFile;
import org.steelworks.data.shard.format.ShardHeader;

/** The formats in which other tools store tokens. */
public enum TokenFormat {
    MEGATRON("Megatron's token ids"),
    LLM_C("llm.c's token ids"),
    NUMPY("a NumPy array"),
    DATATROVE("datatrove's token ids"),
    HEADERLESS("token ids without a header, it seems"),
    COLUMN("a column of token ids"),
    LITDATA("a litdata data set"),
    MDS("an MDS data set");

    static final String INDEX = "index.json";

    private static final int PROBE_BYTES = 4096;
    private static final Pattern NAME_IN_FOLDER = Pattern.compile("(?is).*\\.(bin|npy|idx|ds|mds(\\.\\w+)?)");
    private static final Pattern HEADERLESS_NAME =
            Pattern.compile("(?is).*\\.(bin|npy|ds|dat|tok|tokens|ids|u(int)?(16|32)|memmap|mmap)");
    /** Tables, documents, models, tar files, and the archives and pickles of PyTorch. */
    private static final Pattern OTHER_SIGNATURE = Pattern.compile(
            "(?s).{257}ustar|PAR1|ARROW1|\\xff{4}|PK\\x03\\x04|%PDF-|\\xd0\\xcf\\x11\\xe0|GGUF|\\x80\\x02\\x8a\\x0a");

    private static final Pattern CONTROL_BYTE = Pattern.compile("[\\x00-\\x08\\x0e-\\x19]");
    /** Text may have stray control characters. The high bytes of frequent ids make them far more common. */
    private static final double MAX_CONTROL_SHARE = 0.05;

    private static final Pattern LITDATA_INDEX = Pattern.compile("\"chunks\"\\s*:\\s*\\[");
    private static final Pattern MDS_INDEX =
            Pattern.compile("(?s)\"shards\"\\s*:\\s*\\[.*(mds[\".]|\"column_(encodings|names)\")");

    private final String content;

    TokenFormat(String content) {
        this.content = content;
    }

    /** What a file of this format holds, for messages. */
    public String content() {
        return content;
    }

    /** Whether {@code steel pack} converts this format. */
    public boolean isSupported() {
        return this != LITDATA && this != MDS;
    }

    /** Whether a folder's file with this name may be a binary token file, or a part of one. */
    static boolean isNamedAsTokens(Path file) {
        return NAME_IN_FOLDER.matcher(file.getFileName().toString()).matches();
    }

    /**
     * Recognizes a binary token file by its first bytes and the files beside it. Packed shards are not among them.
     *
     * @param typeGiven whether the user has said that files without a header hold token ids
     */
    static Optional<TokenFormat> ofBinary(Path file, boolean typeGiven) throws IOException {
        String name = file.getFileName().toString();
        ByteBuffer header = start(file, PROBE_BYTES);
        String start = StandardCharsets.ISO_8859_1.decode(header.duplicate()).toString();
        if (ShardHeader.isStartOfShard(header)) {
            return Optional.empty();
        }
        if (start.startsWith(NumpyHeader.MAGIC)) {
            return Optional.of(NUMPY);
        }
        if (LlmcHeader.isStartOfFile(header)) {
            return Optional.of(LLM_C);
        }
        if (MegatronIndex.isStartOfIndex(start) || (name.endsWith(".bin") && Files.exists(MegatronIndex.of(file)))) {
            return Optional.of(MEGATRON);
        }
        if (name.endsWith(".ds") && DatatroveMetadata.beside(file).isPresent()) {
            return Optional.of(DATATROVE);
        }
        Optional<TokenFormat> indexed =
                isNamedAsTokens(file) || name.equals(INDEX) ? ofIndex(file.resolveSibling(INDEX)) : Optional.empty();
        if (indexed.isPresent() || name.endsWith(".mds")) {
            return indexed.or(() -> Optional.of(MDS));
        }
        boolean isOther = OTHER_SIGNATURE.matcher(start).lookingAt()
                || RawFile.isCompressed(RawFile.nameWithCompression(name, file));
        // A byte order mark is also a valid id.
        isOther |= !isNamedAsTokens(file) && (start.startsWith("\u00ff\u00fe") || start.startsWith("\u00fe\u00ff"));
        boolean namedAsIds = HEADERLESS_NAME.matcher(name).matches();
        boolean binary = start.contains("\0")
                || CONTROL_BYTE.matcher(start).results().count() > MAX_CONTROL_SHARE * start.length();
        boolean holdsIds = typeGiven ? namedAsIds || binary : namedAsIds && binary;
        return holdsIds && !isOther ? Optional.of(HEADERLESS) : Optional.empty();
    }

    /** Recognizes a binary token file as {@link #ofBinary} does, but accepts binary content under any name. */
    static Optional<TokenFormat> ofAnyName(Path file) throws IOException {
        return ofBinary(
                file, !HEADERLESS_NAME.matcher(file.getFileName().toString()).matches());
    }

    /** Recognizes the {@code index.json} of litdata or of MDS. */
    static Optional<TokenFormat> ofIndex(Path index) throws IOException {
        if (!Files.isRegularFile(index) || !Files.isReadable(index)) {
            return Optional.empty();
        }
        CharSequence start = StandardCharsets.ISO_8859_1.decode(start(index, PROBE_BYTES));
        return LITDATA_INDEX.matcher(start).find()
                ? Optional.of(LITDATA)
                : MDS_INDEX.matcher(start).find() ? Optional.of(MDS) : Optional.empty();
    }

    /** Returns up to this many bytes from the start of a file, in little-endian order. */
    static ByteBuffer start(Path file, int bytes) throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            return ByteBuffer.wrap(in.readNBytes(bytes)).order(ByteOrder.LITTLE_ENDIAN);
        }
    }
}

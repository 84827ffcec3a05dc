package org.steelworks.data.shard.foreign;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.steelworks.data.read.input.DisplayName;

/** The header of a {@code .npy} file in versions 1 to 3: a Python dictionary with the type, the order and the shape. */
final class NumpyHeader {
    static final String MAGIC = "\u0093NUMPY";

    /** NumPy itself refuses headers above 10,000 bytes. */
    private static final int MAX_BYTES = 1 << 16;

    private static final int LENGTH_OFFSET = 8;
    private static final Pattern TYPE = Pattern.compile("['\"]descr['\"]\\s*:\\s*(?:['\"]([^'\"]*)['\"]|\\[)");
    private static final Pattern INTEGER = Pattern.compile("([<>|=]?)([iu])([1248])");
    private static final Pattern BY_COLUMN = Pattern.compile("['\"]fortran_order['\"]\\s*:\\s*True");
    private static final Pattern SHAPE = Pattern.compile("['\"]shape['\"]\\s*:\\s*\\(([0-9L, ]*)\\)");

    private NumpyHeader() {}

    static TokenArray read(Path file) throws IOException {
        ByteBuffer start = TokenFormat.start(file, MAX_BYTES);
        if (start.remaining() < LENGTH_OFFSET + Integer.BYTES) {
            throw damaged(file, start.remaining(), "the file is truncated inside its header");
        }
        int version = start.get(MAGIC.length());
        if (version < 1 || version > 3) {
            throw damaged(file, MAGIC.length(), "NumPy's format version " + version + " is not known");
        }
        int textOffset = LENGTH_OFFSET + (version == 1 ? Short.BYTES : Integer.BYTES);
        int length = version == 1 ? start.getShort(LENGTH_OFFSET) & 0xFFFF : start.getInt(LENGTH_OFFSET);
        if (length < 0 || length > start.remaining() - textOffset) {
            throw damaged(
                    file, start.remaining(), "the file is truncated inside its header, or the header is too long");
        }
        String text = new String(start.array(), textOffset, length, StandardCharsets.ISO_8859_1);
        Matcher type = TYPE.matcher(text);
        Matcher shape = SHAPE.matcher(text);
        if (!type.find() || !shape.find()) {
            throw damaged(file, textOffset, "the header has no type or no shape");
        }
        Matcher integer = INTEGER.matcher(Objects.requireNonNullElse(type.group(1), ""));
        if (!integer.matches()) {
            throw new InvalidTokens(DisplayName.of(file) + ": holds "
                    + (type.group(1) == null ? "records" : "values of the type " + DisplayName.of(type.group(1)))
                    + ", which are no token ids; save one array of integers, or put documents of different lengths"
                    + " into the column input_ids of a Parquet file");
        }
        try {
            List<Long> sizes = Stream.of(shape.group(1).split("[L, ]+", -1))
                    .filter(size -> !size.isEmpty() && !size.equals("1"))
                    .map(Long::valueOf)
                    .toList();
            long count = sizes.stream().reduce(1L, Math::multiplyExact);
            boolean byColumn = BY_COLUMN.matcher(text).find() && sizes.size() > 1 && count > 0;
            if (byColumn && sizes.size() > 2) {
                throw new InvalidTokens(DisplayName.of(file) + ": has more than two dimensions in Fortran order;"
                        + " save numpy.ascontiguousarray of it");
            }
            return new TokenArray(
                            file,
                            TokenFormat.NUMPY,
                            IdType.ofOption((integer.group(2).equals("u") ? "uint" : "int")
                                    + Byte.SIZE * Integer.parseInt(integer.group(3))),
                            integer.group(1).equals(">") ? ByteOrder.BIG_ENDIAN : ByteOrder.LITTLE_ENDIAN,
                            textOffset + (long) length,
                            count,
                            byColumn ? sizes.get(0) : 1,
                            sizes.size() > 1 && count > 0 ? sizes.get(sizes.size() - 1) : 0)
                    .requireSize();
        } catch (NumberFormatException | ArithmeticException e) {
            throw damaged(file, textOffset, "the header's shape is too large");
        }
    }

    /** Whether the header gives a type that is no integer, as for embeddings. */
    static boolean hasOtherType(Path file) throws IOException {
        return hasOtherType(TokenFormat.start(file, MAX_BYTES));
    }

    static boolean hasOtherType(ByteBuffer start) {
        Matcher type = TYPE.matcher(StandardCharsets.ISO_8859_1.decode(start));
        return type.find()
                && (type.group(1) == null || !INTEGER.matcher(type.group(1)).matches());
    }

    private static InvalidTokens damaged(Path file, int position, String problem) {
        return new InvalidTokens(
                DisplayName.of(file) + ", byte " + position + ": " + problem + "; copy or write it again");
    }
}

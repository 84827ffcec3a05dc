package org.steelworks.data.pack;

import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.steelworks.core.digest.Digest128;

/**
 * A range of the input's documents, in percent. Each document has a fixed pseudo-random place between 0 and 100, so
 * ranges that do not overlap share no document.
 *
 * @param from inclusive
 * @param to exclusive
 */
public record DocumentPart(double from, double to) {
    public static final DocumentPart ALL = new DocumentPart(0, 100);

    private static final Pattern RANGE = Pattern.compile("(\\d+(?:\\.\\d+)?)%?-(\\d+(?:\\.\\d+)?)%?");

    /** Parses the value of {@code --part}. */
    public static DocumentPart parse(String text) {
        Matcher range = RANGE.matcher(text);
        if (range.matches()) {
            DocumentPart part =
                    new DocumentPart(Double.parseDouble(range.group(1)), Double.parseDouble(range.group(2)));
            if (part.from < part.to && part.to <= ALL.to) {
                return part;
            }
        }
        throw new IllegalArgumentException("--part " + text + " is no range of percentages between 0 and 100:"
                + " give, for example, 0-99 for training and 99-100 for validation");
    }

    /** The place depends on the file's name and size, but not on its folder or on the other inputs. */
    boolean contains(InputFiles.Input file, long number) {
        if (equals(ALL)) {
            return true;
        }
        byte[] name = file.path().getFileName().toString().getBytes(StandardCharsets.UTF_8);
        ByteBuffer key = ByteBuffer.allocate(name.length + 2 * Long.BYTES)
                .put(name)
                .putLong(file.bytes())
                .putLong(number);
        double place = (Digest128.of(key.flip()).high() >>> 11) * 0x1p-53 * ALL.to;
        return from <= place && place < to;
    }

    /** The expected fraction of the documents. */
    double share() {
        return (to - from) / ALL.to;
    }

    /** The option that selects this part, or empty for all documents. */
    Optional<String> argument() {
        return equals(ALL) ? Optional.empty() : Optional.of("--part " + plain(from) + "-" + plain(to));
    }

    private static String plain(double percent) {
        return BigDecimal.valueOf(percent).stripTrailingZeros().toPlainString();
    }
}

package org.steelworks.checkpoint.huggingface;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.steelworks.core.digest.DigestStream;
import org.steelworks.core.model.Parameter;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.tensor.Bfloat16;

/**
 * Identifies a model's weights, whatever their file format. It covers the start of each parameter, so it is quick, and
 * training changes it. A folder in 16 bits matches the weights from which it was exported.
 *
 * @param bf16 the digest of the values after rounding to bf16
 * @param f16 the same for f16
 */
public record WeightsId(String bf16, String f16) {
    /** The key in a GGUF file. */
    public static final String KEY = "steelworks.weights";

    private static final int SAMPLED_ELEMENTS = 4096;
    private static final int DIGITS = 16;
    private static final Pattern TEXT = Pattern.compile("([0-9a-f]{16})-([0-9a-f]{16})");

    public static WeightsId of(ParameterTable table, WeightSource source) throws IOException {
        DigestStream bf16 = new DigestStream();
        DigestStream f16 = new DigestStream();
        for (Parameter parameter : table.parameters()) {
            int count = (int) Math.min(SAMPLED_ELEMENTS, parameter.length());
            ByteBuffer values = ByteBuffer.allocate(count * Float.BYTES).order(ByteOrder.LITTLE_ENDIAN);
            ByteBuffer rounded = ByteBuffer.allocate(count * Short.BYTES).order(ByteOrder.LITTLE_ENDIAN);
            source.read(parameter, 0, values);
            Bfloat16.narrow(values.rewind(), rounded);
            bf16.put(rounded);
            rounded.clear();
            for (int i = 0; i < count; i++) {
                rounded.putShort(i * Short.BYTES, Float.floatToFloat16(values.getFloat(i * Float.BYTES)));
            }
            f16.put(rounded.clear());
        }
        return new WeightsId(digits(bf16), digits(f16));
    }

    private static String digits(DigestStream stream) {
        return stream.digest().hex().substring(0, DIGITS);
    }

    /** Reads the result of {@link #toString}. */
    public static Optional<WeightsId> parse(String text) {
        Matcher id = TEXT.matcher(text);
        return id.matches() ? Optional.of(new WeightsId(id.group(1), id.group(2))) : Optional.empty();
    }

    /** Returns a chat template that begins with this identifier. llama-server shows a file's template, but not its keys. */
    public String markTemplate(String template) {
        return "{# " + KEY + " " + this + " #}\n" + template;
    }

    /** Reads the result of {@link #markTemplate}. */
    public static Optional<WeightsId> inTemplate(String template) {
        String[] words = template.split(" ", 4);
        return words.length == 4 && words[1].equals(KEY) ? parse(words[2]) : Optional.empty();
    }

    public boolean matches(WeightsId other) {
        return bf16.equals(other.bf16) || f16.equals(other.f16);
    }

    @Override
    public String toString() {
        return bf16 + "-" + f16;
    }
}

package org.steelworks.gpu.kernel.fused;

import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.steelworks.core.digest.Sha256;

/**
 * The CUDA source of the fused kernels. The signatures in it define their operators.
 *
 * @param text {@code device.cu} and a file of kernels from the resource folder {@code fused}, joined
 */
public record FusedSource(String text) {
    private static final Pattern SIGNATURE = Pattern.compile("(?m)^(ROW|QUAD)_KERNEL (\\w+)\\(([^)]*)\\)");

    /** The type of a kernel's parameter. */
    enum Type {
        IN,
        OUT,
        ROW_IN,
        ROW_OUT,
        WORDS,
        LONG,
        FLOAT,
        BOOL;

        static Type of(String name) {
            return valueOf(name.replace("Row", "Row_").toUpperCase(Locale.ROOT));
        }

        boolean isTensor() {
            return this != LONG && this != FLOAT && this != BOOL;
        }

        /** The type in libtorch's schemas. A tensor that is written needs a name for its aliases. */
        String inSchema(int position) {
            return switch (this) {
                case IN, ROW_IN, WORDS -> "Tensor";
                case OUT, ROW_OUT -> "Tensor(a" + position + "!)";
                case LONG -> "int";
                case FLOAT -> "float";
                case BOOL -> "bool";
            };
        }
    }

    record Parameter(Type type, String name) {}

    /** @param warpPerRow whether a warp computes each row of the first tensor, or else a thread each quad */
    record Signature(String name, boolean warpPerRow, List<Parameter> parameters) {
        String schema() {
            return IntStream.range(0, parameters.size())
                    .mapToObj(i -> parameters.get(i).type.inSchema(i) + " " + parameters.get(i).name)
                    .collect(Collectors.joining(", ", name + "(", ") -> ()"));
        }
    }

    List<Signature> signatures() {
        return SIGNATURE
                .matcher(text)
                .results()
                .map(kernel -> new Signature(
                        kernel.group(2),
                        kernel.group(1).equals("ROW"),
                        Stream.of(kernel.group(3).split(","))
                                .map(parameter -> parameter.strip().split(" "))
                                .map(words -> new Parameter(Type.of(words[0]), words[1]))
                                .toList()))
                .toList();
    }

    /** The names of the kernels. */
    public List<String> kernels() {
        return signatures().stream().map(Signature::name).toList();
    }

    /** A digest of the source without its comments and layout. */
    public String digest() {
        return Sha256.of(text.replaceAll("//.*", "").replaceAll("\\s+", " "));
    }
}

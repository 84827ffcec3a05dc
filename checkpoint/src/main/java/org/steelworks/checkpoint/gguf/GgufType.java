package org.steelworks.checkpoint.gguf;

import java.util.Locale;
import java.util.Optional;

/** The types of GGUF files that an export supports. {@link TensorTypeRule} derives the type of each tensor. */
public enum GgufType {
    F32(0, TensorType.F32),
    F16(1, TensorType.F16),
    BF16(32, TensorType.BF16),
    Q8_0(7, TensorType.Q8_0),
    /** Four bits for most matrices, and more for the sensitive ones. */
    Q4_K_M(15, TensorType.Q4_K);

    private final int fileCode;
    private final TensorType matrixType;

    GgufType(int fileCode, TensorType matrixType) {
        this.fileCode = fileCode;
        this.matrixType = matrixType;
    }

    /** Parses a user-supplied type name. Returns empty if it is unknown. */
    public static Optional<GgufType> of(String typeName) {
        return switch (typeName.toLowerCase(Locale.ROOT)) {
            case "f32", "float32" -> Optional.of(F32);
            case "f16", "float16" -> Optional.of(F16);
            case "bf16", "bfloat16" -> Optional.of(BF16);
            case "q8_0" -> Optional.of(Q8_0);
            case "q4_k_m" -> Optional.of(Q4_K_M);
            default -> Optional.empty();
        };
    }

    /** Returns the type's command-line name. */
    public String key() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** The value of {@code general.file_type}. */
    int fileCode() {
        return fileCode;
    }

    /** The type of most matrices. */
    TensorType matrixType() {
        return matrixType;
    }
}

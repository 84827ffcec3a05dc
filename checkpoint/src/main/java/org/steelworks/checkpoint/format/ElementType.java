package org.steelworks.checkpoint.format;

import java.util.Arrays;
import org.steelworks.core.tensor.DType;

/** Element types of safetensors files. */
public enum ElementType {
    F64(8),
    F32(4),
    F16(2),
    BF16(2),
    I64(8),
    I32(4),
    I16(2),
    I8(1),
    U8(1),
    BOOL(1);

    private final int bytes;

    ElementType(int bytes) {
        this.bytes = bytes;
    }

    /** Bytes of one element. */
    public int bytes() {
        return bytes;
    }

    /** Returns the safetensors element type for a {@link DType}. */
    public static ElementType of(DType dtype) {
        return valueOf(dtype.safetensorsName());
    }

    /** The type of that name in a header, or null. */
    static ElementType find(String name) {
        return Arrays.stream(values())
                .filter(type -> type.name().equals(name))
                .findFirst()
                .orElse(null);
    }
}

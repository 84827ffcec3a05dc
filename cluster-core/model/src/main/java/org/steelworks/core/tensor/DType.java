package org.steelworks.core.tensor;

/** The element types used between modules and in files. All are little-endian. */
public enum DType {
    F32(4),
    BF16(2),
    F64(8),
    I64(8),
    I32(4);

    private final int bytes;

    DType(int bytes) {
        this.bytes = bytes;
    }

    /** The name in a safetensors header. */
    public String safetensorsName() {
        return name();
    }

    /** Bytes of one element. */
    public int bytes() {
        return bytes;
    }
}
